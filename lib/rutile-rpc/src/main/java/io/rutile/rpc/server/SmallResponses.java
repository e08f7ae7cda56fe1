package io.rutile.rpc.server;

import static io.rutile.rpc.channel.DirectFrames.PREFIX_BYTES;

import io.rutile.rpc.netty.DirectMemory;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Counts a call's pooled responses against the {@link TransportQuota} until flow control has let
 * them through. gRPC reports no progress while a stream is ready, so this compares the bytes that
 * it has framed with those that it has written. Guarded by its {@link StalledStreams.Call}.
 */
final class SmallResponses {
  /** Several times the heap that a queued message takes, so that the quota also bounds that. */
  private static final int MESSAGE_BYTES = 2 << 10;

  private record Unsent(long endOffset, long chargedBytes) {}

  private static final Unsent NO_TAIL = new Unsent(0, 0);

  private final TransportQuota quota;
  private final Queue<Unsent> unsent = new ArrayDeque<>(1);
  private long framedBytes;
  private long writtenBytes;

  /** Where the latest large response ends, and the most that its last buffer can take. */
  private Unsent largeTail = NO_TAIL;

  SmallResponses(TransportQuota quota) {
    this.quota = quota;
  }

  /** Called for every response, large or small, before its last byte is written. */
  void onFramed(long wireBytes, long uncompressedBytes) {
    framedBytes += PREFIX_BYTES + wireBytes;
    long pooled = Math.min(wireBytes, DirectMemory.MAX_POOLED_BYTES);
    long capacity =
        wireBytes == uncompressedBytes
            ? pooled + pooled / 4 // the pool rounds up by at most a quarter
            : Math.min(GzipBuffers.capacity(wireBytes), GzipBuffers.LARGEST_BYTES);
    if (uncompressedBytes <= DirectMemory.MAX_POOLED_BYTES) {
      charge(capacity + MESSAGE_BYTES);
    } else {
      largeTail = new Unsent(framedBytes, capacity + MESSAGE_BYTES);
    }
  }

  /** Takes over what is left of a large response: a stream is ready with up to 32 KB unsent. */
  void onLargeReleased() {
    if (largeTail.endOffset() > writtenBytes) {
      charge(largeTail.chargedBytes());
    }
  }

  private void charge(long bytes) {
    unsent.add(new Unsent(framedBytes, bytes));
    quota.addSmall(bytes);
  }

  void onWritten(int bytes) {
    writtenBytes += bytes;
    releaseUpTo(writtenBytes);
  }

  void onEnded() {
    releaseUpTo(framedBytes);
  }

  boolean isEmpty() {
    return unsent.isEmpty();
  }

  private void releaseUpTo(long offset) {
    while (!unsent.isEmpty() && unsent.element().endOffset() <= offset) {
      quota.addSmall(-unsent.remove().chargedBytes());
    }
  }
}
