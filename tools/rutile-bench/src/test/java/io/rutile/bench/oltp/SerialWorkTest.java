package io.rutile.bench.oltp;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SerialWorkTest {
  @Test
  void theBusiestPinnedThreadOrLockSetsTheCeiling() {
    SerialWork work =
        SerialWork.between(
            Map.of("1", new ThreadUsage("apply-0", 5000, 0)),
            Map.of(
                "1", new ThreadUsage("apply-0", 5100, 0),
                "2", new ThreadUsage("apply-1", 200, 0),
                "3", new ThreadUsage("read-0", 700, 0),
                "4", new ThreadUsage("C2 CompilerThre", 9000, 0)),
            List.of("LogWriter.runOnce;write 1", "ApplyWorker.runOnce 3", "Compile::Optimize 36"));

    assertThat(work.plus(work).report(10))
        .map(line -> line.replaceAll(" +", " "))
        .containsExactly(
            "all threads 200.0 us/txn 100.0%",
            "lock: Raft log 50.0 us/txn 25.0%",
            "thread: apply 40.0 us/txn 20.0%",
            "estimated ceiling: 4 cores");
  }
}
