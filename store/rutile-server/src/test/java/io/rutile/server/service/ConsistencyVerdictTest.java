package io.rutile.server.service;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.store.heal.HashComparison;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ConsistencyVerdictTest {
  private final CompletableFuture<Boolean> silent = new CompletableFuture<>();

  private static String verdict(Map<Long, CompletableFuture<Boolean>> matches, boolean answers) {
    return ConsistencyVerdict.await(
        new HashComparison(7, "all data", matches, answers), Duration.ZERO);
  }

  @Test
  void namesTheReplicasThatWereNotCompared() {
    assertThat(verdict(Map.of(2L, completedFuture(true), 3L, silent), true))
        .isEqualTo(
            "stores [2] match the leader in all data as of log index 7; no answer from stores [3]");
    assertThat(verdict(Map.of(2L, silent), false)).startsWith("sent the leader's hash of all data");
  }

  @Test
  void failsIfAReplicaDiffersOrNoneAnswers() {
    assertThatThrownBy(
            () -> verdict(Map.of(2L, completedFuture(true), 3L, completedFuture(false)), true))
        .hasMessageContaining("stores [3] differ from the leader");
    assertThatThrownBy(() -> verdict(Map.of(2L, silent), true))
        .hasMessageContaining("nothing was compared: no answer from stores [2]");
  }
}
