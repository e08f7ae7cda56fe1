package io.rutile.rpc.buffers;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import io.rutile.base.clock.ManualClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the eviction order, with a limit of 12 MB and a hard limit of 14 MB. */
class NetworkBuffersTest {
  private static final int MB = 1 << 20;

  private final ManualClock clock = new ManualClock(0);
  private final NetworkBuffers buffers = new NetworkBuffers(16 * MB, clock);
  private final List<String> evicted = new ArrayList<>();
  private int lastStream;

  @Test
  void oneConnectionMayUseTheWholeLimit() {
    BufferAccount busy = connect();
    call(busy, "first", 8 * MB);
    clock.advanceMillis(60_000);
    assertThat(call(busy, "second", 4 * MB).admit()).isTrue();
    assertThat(evicted).isEmpty();
  }

  @Test
  void evictsLongestStalledCallsFirstAndOnlyAsManyAsNeeded() {
    for (String name : List.of("a", "b", "c")) {
      call(connect(), name, MB);
      clock.advanceMillis(1000);
    }
    BufferAccount busy = call(connect(), "busy", 10 * MB + MB / 2);
    assertThat(busy.admit()).isTrue();
    assertThat(busy.admit()).isTrue(); // The evicted calls have not freed their buffers yet.
    assertThat(evicted).containsExactly("a", "b");
  }

  @Test
  void aCallThatMakesProgressIsNotStalled() {
    BufferAccount slow = call(connect(), "slow", 6 * MB);
    call(connect(), "stalled", 4 * MB);
    clock.advanceMillis(1000);
    slow.addExternal(-MB);
    assertThat(call(connect(), "new", 4 * MB).admit()).isTrue();
    assertThat(evicted).containsExactly("stalled");
  }

  @Test
  void requestsDoNotCountAsProgressWhileResponsesAreUnread() {
    BufferAccount unread = call(connect(), "unread", 4 * MB);
    unread.setUnreadNanos(1_000_000_000);
    unread.buffer(100).release();
    assertThat(call(connect(), "healthy", 9 * MB).admit()).isTrue();
    assertThat(evicted).containsExactly("unread");
  }

  @Test
  void evictsNewestLargeCallOfLargestConnection() {
    BufferAccount greedy = connect();
    call(greedy, "old", 6 * MB);
    call(greedy, "new", 4 * MB);
    call(greedy, "small", 100);
    assertThat(call(connect(), "modest", 3 * MB).admit()).isTrue();
    assertThat(evicted).containsExactly("new");
  }

  @Test
  void aPauseDoesNotEvictSmallCalls() {
    call(connect(), "small", 100);
    clock.advanceMillis(1000);
    assertThat(call(connect(), "huge", 13 * MB).admit()).isFalse();
    assertThat(evicted).containsExactly("huge");
  }

  @Test
  void onlyPeersAndSmallCallsMayExceedTheHardLimit() {
    call(connect(), "stalled", 11 * MB);
    clock.advanceMillis(1000);
    assertThat(call(connect(), "early", 4 * MB).admit()).isFalse();
    assertThat(call(connect(), "small", 100).admit()).isTrue();
    BufferAccount raft = call(connect(), "raft", 13 * MB);
    raft.markPeer();
    clock.advanceMillis(60_000);
    assertThat(raft.admit()).isTrue();
    assertThat(evicted).startsWith("stalled", "early").doesNotContain("raft");
  }

  @Test
  void aConnectionIsClosedOnlyIfItIsStalledItself() {
    EmbeddedChannel frozen = new EmbeddedChannel();
    EmbeddedChannel peer = new EmbeddedChannel();
    EmbeddedChannel busy = new EmbeddedChannel();
    call(buffers.open(peer), "raft", 0).markPeer();
    ByteBuf peerBuffer = peer.alloc().buffer(MB);
    ByteBuf queued = buffers.open(frozen).buffer(MB);
    clock.advanceMillis(10_000);
    ByteBuf large = buffers.open(busy).buffer(13 * MB);

    List.of(frozen, peer, busy).forEach(EmbeddedChannel::runPendingTasks);
    assertThat(List.of(frozen.isOpen(), peer.isOpen(), busy.isOpen()))
        .containsExactly(false, true, true);
    List.of(peerBuffer, queued, large).forEach(ByteBuf::release);
    assertThat(buffers.usedBytes()).isZero();
  }

  @Test
  void aReservationAndItsBuffersCountOnce() {
    BufferAccount call = call(connect(), "call", 0);
    call.reserve(3 * MB);
    ByteBuf compressed = call.buffer(MB);
    assertThat(buffers.usedBytes()).isEqualTo(3 * MB);
    call.releaseReservation();
    assertThat(buffers.usedBytes()).isEqualTo(MB);
    compressed.release();
    assertThat(buffers.usedBytes()).isZero();
  }

  private BufferAccount connect() {
    return buffers.open(new EmbeddedChannel());
  }

  private BufferAccount call(BufferAccount connection, String name, long bytes) {
    BufferAccount call = connection.openCall(++lastStream, () -> evicted.add(name));
    call.addExternal(bytes);
    return call;
  }
}
