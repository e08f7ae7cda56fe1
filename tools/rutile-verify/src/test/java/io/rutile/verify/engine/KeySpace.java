package io.rutile.verify.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.txn.testing.SingleEngineKv;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * The keys of a history, which are few enough that operations collide. Strings hold one byte per
 * char.
 */
final class KeySpace {
  static final Context CONTEXT = Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();

  /** A run of adjacent keys, and its exclusive end key. */
  record KeyRun(List<String> keys, String end) {
    String start() {
      return keys.getFirst();
    }

    boolean contains(String key) {
      return key.compareTo(start()) >= 0 && key.compareTo(end) < 0;
    }

    io.rutile.proto.kvrpcpb.KeyRange toProto() {
      return io.rutile.proto.kvrpcpb.KeyRange.newBuilder()
          .setStartKey(wire(start()))
          .setEndKey(wire(end))
          .build();
    }

    /** The encoded range of a transactional run, as in region bounds. */
    KeyRange encoded() {
      return new KeyRange(KeyCodec.encode(bytes(start())), KeyCodec.encode(bytes(end)));
    }

    @Override
    public String toString() {
      return "[" + start() + ", " + end + ")";
    }
  }

  private final List<String> keys;

  /**
   * In half of the histories the keys differ in length, and so in their number of memcomparable
   * groups.
   */
  private KeySpace(String prefix, int size, SplittableRandom random) {
    int lengths = random.nextBoolean() ? 1 : 7;
    keys =
        IntStream.rangeClosed(0, size)
            .mapToObj(i -> prefix + (100 + i) + "-".repeat(i % lengths))
            .toList();
  }

  /** Record keys of a TiDB table, whose ID and handles happen to be text. */
  static KeySpace ofTable(SplittableRandom random) {
    return new KeySpace("t" + "table-01" + "_r" + "row-0", 80, random);
  }

  static KeySpace ofRawKeys(SplittableRandom random) {
    return new KeySpace("raw-", 40, random);
  }

  KeyRun all() {
    return run(0, keys.size() - 1);
  }

  KeyRun run(SplittableRandom random, int maxLength) {
    int from = random.nextInt(keys.size() - 1);
    return run(from, Math.min(keys.size() - 1, from + 1 + random.nextInt(maxLength)));
  }

  private KeyRun run(int from, int to) {
    return new KeyRun(keys.subList(from, to), keys.get(to));
  }

  static ByteString wire(String text) {
    return ByteString.copyFrom(text, ISO_8859_1);
  }

  static List<ByteString> wire(List<String> texts) {
    return texts.stream().map(KeySpace::wire).toList();
  }

  static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  static String text(byte[] bytes) {
    return new String(bytes, ISO_8859_1);
  }

  static String text(ByteString bytes) {
    return bytes.toString(ISO_8859_1);
  }

  /** The engine's key for a version of a transactional key. */
  static byte[] version(String key, long timestamp) {
    return KeyCodec.dataKey(KeyCodec.encode(bytes(key), timestamp));
  }
}
