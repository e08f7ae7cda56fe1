package io.rutile.verify.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.verify.check.DependencyChecker.Anomaly;
import io.rutile.verify.check.DependencyChecker.Cycle;
import io.rutile.verify.check.DependencyChecker.Node;
import io.rutile.verify.check.DependencyChecker.Read;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DependencyCheckerTest {
  private static final Node LOAD = new Node(1, List.of(), Set.of("x", "y"));

  @Test
  void findsWriteSkew() {
    assertThat(anomalies(LOAD, update(2, "x", 4, "y"), update(3, "y", 5, "x")))
        .containsExactly(Anomaly.WRITE_SKEW);
  }

  @Test
  void findsAPhantom() {
    Node first = new Node(4, List.of(new Read("x", 2, false)), Set.of("y"));
    Node second = new Node(5, List.of(new Read("y", 3, false)), Set.of("x"));

    assertThat(anomalies(first, second)).containsExactly(Anomaly.PHANTOM);
  }

  @Test
  void findsALostUpdate() {
    assertThat(anomalies(LOAD, update(2, "x", 4, "x"), update(3, "x", 5, "x")))
        .containsExactly(Anomaly.OTHER);
  }

  @Test
  void staleReadFormsACycleOnlyIfAReaderSeesTheOppositeOrder() {
    Node stale = update(2, "x", 6, "y");
    Node writer = new Node(4, List.of(), Set.of("x"));
    Node reader = new Node(5, List.of(new Read("x", 5, true), new Read("y", 5, true)), Set.of());

    assertThat(anomalies(LOAD, stale, writer)).isEmpty();
    assertThat(anomalies(LOAD, stale, writer, reader)).containsExactly(Anomaly.WRITE_SKEW);
  }

  @Test
  void acceptsASerialHistory() {
    assertThat(anomalies(LOAD, update(2, "x", 3, "y"), update(4, "y", 5, "x"))).isEmpty();
  }

  private static Node update(long startTs, String read, long commitTs, String written) {
    return new Node(commitTs, List.of(new Read(read, startTs, true)), Set.of(written));
  }

  private static List<Anomaly> anomalies(Node... history) {
    return DependencyChecker.cycles(List.of(history)).map(Cycle::anomaly).toList();
  }
}
