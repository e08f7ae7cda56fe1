package io.rutile.verify.engine;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.KeyCodec;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.txn.testing.SingleEngineKv;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** The keys of a history: few enough that its operations meet. */
final class KeySpace {
  static final Context CONTEXT = Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();
  static final KeySpace TXN = new KeySpace("k", 80);
  static final KeySpace RAW = new KeySpace("r", 40);

  /** Adjacent keys, and the key after them. */
  record Run(List<String> keys, String end) {
    String start() {
      return keys.getFirst();
    }
  }

  private final List<String> keys;

  /** The keys differ in length, so that they encode to one group or two. */
  private KeySpace(String prefix, int size) {
    keys =
        IntStream.rangeClosed(0, size)
            .mapToObj(i -> prefix + (100 + i) + "-".repeat(i % 7))
            .toList();
  }

  Run all() {
    return run(0, keys.size() - 1);
  }

  Run run(SplittableRandom random, int maxLength) {
    int from = random.nextInt(keys.size() - 1);
    return run(from, Math.min(keys.size() - 1, from + 1 + random.nextInt(maxLength)));
  }

  private Run run(int from, int to) {
    return new Run(keys.subList(from, to), keys.get(to));
  }

  static ByteString wire(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** The engine's key for a version of a transactional key. */
  static byte[] version(String key, long timestamp) {
    return KeyCodec.dataKey(KeyCodec.appendTimestamp(KeyCodec.encode(bytes(key)), timestamp));
  }
}
