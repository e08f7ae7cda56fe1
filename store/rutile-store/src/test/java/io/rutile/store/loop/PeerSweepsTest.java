package io.rutile.store.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualTimers;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PeerSweepsTest {
  private final ManualTimers clock = new ManualTimers(0);
  private final List<Integer> peers = IntStream.range(0, 1000).boxed().toList();
  private final PeerSweeps<Integer> sweeps =
      new PeerSweeps<>(peers, clock, (peer, visit) -> visit.accept(peer));
  private final List<Integer> visited = new ArrayList<>();

  @Test
  void pausesBetweenBatches() {
    sweeps.start("news", 100, visited::add);
    assertThat(sweeps.run(clock.monotonicNanos())).isTrue();
    assertThat(sweeps.run(clock.monotonicNanos() + 99)).isFalse();
    assertThat(visited).hasSize(PeerSweeps.BATCH_SIZE);
    assertThat(sweeps.nextNanos()).isEqualTo(clock.monotonicNanos() + 100);
  }

  @Test
  void requestsDuringASweepShareOneMorePass() {
    sweeps.start("news", 0, visited::add);
    sweeps.run(clock.monotonicNanos());
    IntStream.range(0, 50).forEach(_ -> sweeps.start("news", 0, visited::add));
    while (sweeps.nextNanos() != Long.MAX_VALUE) {
      sweeps.run(clock.monotonicNanos());
    }
    assertThat(visited).isEqualTo(Stream.concat(peers.stream(), peers.stream()).toList());
  }

  @Test
  void aRepeatedSweepTakesTheNewPaceAndASlowLoopDoesNotStretchIt() {
    sweeps.start("patrol", 1_000_000_000, visited::add);
    sweeps.start("patrol", 100, visited::add);
    clock.advanceNanos(4_000_000_000L);
    sweeps.run(clock.monotonicNanos());
    assertThat(visited).isEqualTo(peers);
    sweeps.run(clock.monotonicNanos());
    assertThat(sweeps.nextNanos()).isEqualTo(clock.monotonicNanos() + 100);
  }
}
