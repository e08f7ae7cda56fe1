package io.rutile.raft.tracker;

/**
 * The appends in flight to one follower: a ring of their last indexes and sizes, limited by count
 * and bytes. It grows on demand, so an idle follower costs nothing.
 */
public final class Inflights {
  private static final int INITIAL_SLOTS = 2;
  private static final long[] NONE = new long[0];

  private int maxMessages;
  private long maxBytes;

  /** Each append's last index and size, interleaved so that they share a cache line. */
  private long[] ring = NONE;

  private int head;
  private int count;
  private long bytes;

  public Inflights(int maxMessages, long maxBytes) {
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
  }

  /** Sets the limits. If the appends in flight exceed them, no more are sent until those drain. */
  public void setLimits(int messages, long size) {
    maxMessages = messages;
    maxBytes = size;
  }

  public int count() {
    return count;
  }

  public long bytes() {
    return bytes;
  }

  /** Whether the window is full. The last append may exceed the byte limit. */
  public boolean isFull() {
    return count >= maxMessages || bytes >= maxBytes;
  }

  public void add(long lastIndex, long size) {
    if (isFull()) {
      throw new IllegalStateException("the in-flight append window is full");
    }
    if (2 * count == ring.length) {
      grow();
    }
    int slot = (head + 2 * count) & (ring.length - 1);
    ring[slot] = lastIndex;
    ring[slot + 1] = size;
    count++;
    bytes += size;
  }

  /** Frees the appends that an acknowledgment of {@code index} covers. */
  public void freeTo(long index) {
    while (count > 0 && ring[head] <= index) {
      bytes -= ring[head + 1];
      head = (head + 2) & (ring.length - 1);
      count--;
    }
    if (count == 0) {
      head = 0;
    }
  }

  public void clear() {
    head = 0;
    count = 0;
    bytes = 0;
    ring = NONE;
  }

  private void grow() {
    long[] larger = new long[Math.max(2 * INITIAL_SLOTS, 2 * ring.length)];
    int tail = ring.length - head;
    System.arraycopy(ring, head, larger, 0, tail);
    System.arraycopy(ring, 0, larger, tail, head);
    ring = larger;
    head = 0;
  }
}
