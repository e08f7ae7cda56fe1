package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DecodeLimitTest {
  private static final byte[] LARGE = new byte[4 << 20];

  private final DecodeLimit limit = new DecodeLimit(64 << 20);

  private static final class Uncompressed extends ByteArrayInputStream implements KnownLength {
    Uncompressed(byte[] message) {
      super(message);
    }
  }

  private static InputStream stream(byte[] message, boolean compressed) {
    return compressed ? new ByteArrayInputStream(message) : new Uncompressed(message);
  }

  private byte[] read(InputStream message) throws IOException {
    return limit.read(message, encoded -> encoded);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 16 << 10, (512 << 10) - 1, 512 << 10, (512 << 10) + 1, 3 << 20})
  void messagesArriveIntact(int length) throws IOException {
    byte[] message = new byte[length];
    new SplittableRandom(length).nextBytes(message);
    assertThat(read(stream(message, false))).isEqualTo(message);
    assertThat(read(stream(message, true))).isEqualTo(message);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLargeMessageWaitsForAnotherButASmallOneDoesNot(boolean compressed) throws Exception {
    InputStream second = stream(LARGE, compressed);
    FutureTask<byte[]> waiting = new FutureTask<>(() -> read(second));
    byte[] small =
        limit.read(
            stream(LARGE, compressed),
            _ -> {
              Thread thread = Thread.ofPlatform().start(waiting);
              await().until(() -> thread.getState() == Thread.State.WAITING);
              assertThat(second.available()).isGreaterThan(3 << 20);
              return read(stream(new byte[100], compressed));
            });
    assertThat(small).hasSize(100);
    assertThat(waiting.get()).hasSameSizeAs(LARGE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMalformedMessageReturnsItsPermits(boolean compressed) throws IOException {
    DecodeLimit.Decoder<byte[]> failing =
        _ -> {
          throw new IOException("malformed");
        };
    assertThatIOException().isThrownBy(() -> limit.read(stream(LARGE, compressed), failing));
    assertThat(read(stream(LARGE, compressed))).hasSameSizeAs(LARGE);
  }
}
