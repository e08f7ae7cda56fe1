package io.rutile.txn.deadlock;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.deadlock.DeadlockRequest;
import io.rutile.proto.deadlock.DeadlockRequestType;
import io.rutile.proto.deadlock.DeadlockResponse;
import io.rutile.proto.deadlock.WaitForEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DeadlockDetectorTest {
  private final ManualTimers clock = new ManualTimers(0);
  private final List<DeadlockResponse> detected = new ArrayList<>();

  private DeadlockDetector leader() {
    DeadlockDetector detector =
        new DeadlockDetector(
            DeadlockTransport.NONE, clock, Duration.ofSeconds(1), new MetricRegistry());
    detector.onDeadlock(detected::add);
    detector.setLeader(true);
    return detector;
  }

  private static WaitForEntry wait(long txn, long waitFor, long hash) {
    return WaitForEntry.newBuilder()
        .setTxn(txn)
        .setWaitForTxn(waitFor)
        .setKeyHash(hash)
        .setKey(ByteString.copyFromUtf8("k" + hash))
        .build();
  }

  @Test
  void keyHashIsFarmHashFingerprint64() {
    assertThat(KeyHash.of("".getBytes())).isEqualTo(0x9AE16A3B2F90404FL);
  }

  @Test
  void aCycleIsReportedAndItsLastWaitIsNotKept() {
    DeadlockDetector detector = leader();
    detector.detect(wait(1, 2, 12));
    detector.detect(wait(2, 3, 23));
    detector.detect(wait(3, 1, 31));
    assertThat(detected).hasSize(1);
    assertThat(detected.getFirst().getDeadlockKeyHash()).isEqualTo(23);
    assertThat(detected.getFirst().getWaitChainList())
        .containsExactly(wait(1, 2, 12), wait(2, 3, 23));
    detector.detect(wait(2, 1, 21));
    assertThat(detected).hasSize(2);
  }

  @Test
  void waitsExpireUnlessReportedAgain() {
    DeadlockDetector detector = leader();
    detector.detect(wait(1, 2, 12));
    detector.detect(wait(3, 4, 34));
    clock.advanceNanos(TimeUnit.MILLISECONDS.toNanos(800));
    detector.detect(wait(3, 4, 34));
    clock.advanceNanos(TimeUnit.MILLISECONDS.toNanos(800));
    detector.detect(wait(2, 1, 21));
    assertThat(detected).isEmpty();
    detector.detect(wait(4, 3, 43));
    assertThat(detected).hasSize(1);
  }

  @Test
  void aLongerTtlAppliesToExistingWaits() {
    DeadlockDetector detector = leader();
    detector.detect(wait(1, 2, 12));
    detector.setTtl(Duration.ofSeconds(10));
    clock.advanceNanos(TimeUnit.SECONDS.toNanos(5));
    detector.detect(wait(2, 1, 21));
    assertThat(detected).hasSize(1);
  }

  @Test
  void aWaitForSeveralKeysLastsUntilTheLastIsCleanedUp() {
    DeadlockDetector detector = leader();
    detector.detect(wait(1, 2, 5));
    detector.detect(wait(1, 2, 6));
    detector.cleanUpWaitFor(wait(1, 2, 5));
    detector.detect(wait(2, 1, 7));
    assertThat(detected).hasSize(1);
    detector.cleanUpWaitFor(wait(1, 2, 6));
    detector.detect(wait(2, 1, 7));
    assertThat(detected).hasSize(1);
  }

  @Test
  void cleanUpRemovesOneTransactionAndALeaderChangeRemovesAll() {
    DeadlockDetector detector = leader();
    detector.detect(wait(1, 2, 12));
    detector.handle(
        DeadlockRequest.newBuilder()
            .setTp(DeadlockRequestType.CleanUp)
            .setEntry(wait(1, 0, 0))
            .build());
    detector.detect(wait(2, 1, 21));
    assertThat(detected).isEmpty();
    detector.setLeader(false);
    detector.setLeader(true);
    detector.detect(wait(1, 2, 12));
    assertThat(detected).isEmpty();
  }

  @Test
  void followerReportsOverOneStreamAndReconnectsWhenItCloses() {
    DeadlockDetector leader = leader();
    List<DeadlockTransport.Listener> streams = new ArrayList<>();
    DeadlockTransport transport =
        listener -> {
          streams.add(listener);
          return new DeadlockTransport.Session() {
            @Override
            public void send(DeadlockRequest request) {
              leader.handle(request).ifPresent(listener::onDeadlock);
            }

            @Override
            public void close() {
              listener.onClosed();
            }
          };
        };
    List<DeadlockResponse> deadlocks = new ArrayList<>();
    DeadlockDetector follower =
        new DeadlockDetector(transport, clock, Duration.ofSeconds(1), new MetricRegistry());
    follower.onDeadlock(deadlocks::add);
    follower.detect(wait(1, 2, 12));
    follower.detect(wait(2, 1, 21));
    assertThat(streams).hasSize(1);
    assertThat(deadlocks).hasSize(1);
    assertThat(deadlocks.getFirst().getEntry()).isEqualTo(wait(2, 1, 21));
    streams.getFirst().onClosed();
    follower.detect(wait(2, 1, 21));
    assertThat(streams).hasSize(2);
    assertThat(deadlocks).hasSize(2);
  }
}
