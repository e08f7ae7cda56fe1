package io.rutile.txn.read;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.ScanResponse;
import io.rutile.txn.request.RequestMemory;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PairEncoderTest {
  /**
   * Lengths near the points where a varint needs another byte, and one beyond the largest chunk.
   */
  private static final int[] LENGTHS = {0, 1, 7, 8, 60, 124, 127, 128, 16_383, 16_384, 300_000};

  private final PairEncoder pairs =
      new PairEncoder(ScanResponse.PAIRS_FIELD_NUMBER, RequestMemory.unlimited());

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 30, 300})
  void matchesProtobufsEncoding(int count) {
    SplittableRandom random = new SplittableRandom(count);
    ScanResponse.Builder expected = ScanResponse.newBuilder();
    for (int i = 0; i < count; i++) {
      expected.addPairs(add(bytes(random), bytes(random), random.nextInt(4)));
    }

    Encoded<ScanResponse> encoded = pairs.finish(ScanResponse.parser());

    assertThat(pairs.count()).isEqualTo(count);
    assertThat(encoded.bytes()).isEqualTo(expected.build().toByteString());
    assertThat(encoded.decode()).isEqualTo(expected.build());
  }

  private KvPair add(byte[] key, byte[] value, int overload) {
    KvPair.Builder pair = KvPair.newBuilder().setKey(unsafeWrap(key)).setValue(unsafeWrap(value));
    try (OffHeapBuffer keys = new OffHeapBuffer();
        OffHeapBuffer values = new OffHeapBuffer()) {
      keys.set(key);
      values.set(value);
      switch (overload) {
        case 0 -> pairs.add(key, value);
        case 1 -> pairs.add(key, values.address(), value.length);
        case 2 -> pairs.add(keys.address(), key.length, values.address(), value.length);
        default -> pairs.add(pair.setError(KeyError.newBuilder().setAbort("locked")).build());
      }
    }
    return pair.build();
  }

  private static byte[] bytes(SplittableRandom random) {
    byte[] bytes = new byte[LENGTHS[random.nextInt(LENGTHS.length)]];
    random.nextBytes(bytes);
    return bytes;
  }
}
