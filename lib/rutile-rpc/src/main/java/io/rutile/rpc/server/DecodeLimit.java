package io.rutile.rpc.server;

import io.grpc.KnownLength;
import io.rutile.base.bytes.Bytes;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.Semaphore;

/**
 * Limits how many messages are decompressed and decoded at a time, for services that reserve a
 * message's memory only after decoding it. The number of event loops scales with the CPUs, not with
 * the heap, so together they could exhaust the heap. A thread waits only for other threads'
 * decoding, never for I/O. Thread-safe.
 */
public final class DecodeLimit {
  public static final DecodeLimit SHARED = new DecodeLimit(Runtime.getRuntime().maxMemory() / 8);

  /** The number of encoded bytes per semaphore permit. Shorter messages need no permit. */
  private static final int PERMIT_BYTES = 16 << 10;

  /** The {@link DecodedSize} per byte of a message that has only empty fields. */
  private static final int MAX_EXPANSION = 80;

  /** A compressed message that inflates beyond this has an unknown size, and takes all permits. */
  private static final int PROBE_BYTES = 512 << 10;

  /** Decodes a message. Must not block. */
  @FunctionalInterface
  public interface Decoder<M> {
    M decode(byte[] encoded) throws IOException;
  }

  private final int allPermits;
  private final Semaphore semaphore;

  DecodeLimit(long decodedBytes) {
    allPermits = Math.clamp(decodedBytes / MAX_EXPANSION / PERMIT_BYTES, 1, Integer.MAX_VALUE);
    semaphore = new Semaphore(allPermits, true);
  }

  /** Reads and decodes the stream that gRPC gives a marshaller. */
  public <M> M read(InputStream message, Decoder<M> decoder) throws IOException {
    if (message instanceof KnownLength) {
      return read(message, message.available(), decoder);
    }
    byte[] start = message.readNBytes(PROBE_BYTES);

    if (start.length < PROBE_BYTES) {
      return read(new ByteArrayInputStream(start), start.length, decoder);
    }
    semaphore.acquireUninterruptibly(allPermits);
    try {
      return decoder.decode(Bytes.concat(start, message.readAllBytes()));
    } finally {
      semaphore.release(allPermits);
    }
  }

  private <M> M read(InputStream message, int length, Decoder<M> decoder) throws IOException {
    int permits = Math.min(length / PERMIT_BYTES, allPermits);
    if (permits == 0) {
      return decoder.decode(readFully(message, length));
    }
    semaphore.acquireUninterruptibly(permits);
    try {
      return decoder.decode(readFully(message, length));
    } finally {
      semaphore.release(permits);
    }
  }

  static byte[] readFully(InputStream message, int length) throws IOException {
    byte[] encoded = new byte[length];
    new DataInputStream(message).readFully(encoded);
    return encoded;
  }
}
