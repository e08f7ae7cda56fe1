package io.rutile.rpc.netty;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class EventLoopsTest {
  @Test
  void afterPassRunsOnTheSameLoopAfterQueuedTasks() throws Exception {
    try (EventLoops loops = EventLoops.create("pass", 2)) {
      Executor loop = loops.current();
      List<Executor> ran = new ArrayList<>();
      Runnable task = () -> ran.add(loops.current());
      CompletableFuture<List<Executor>> atEnd = new CompletableFuture<>();

      loop.execute(() -> {
        loops
            .afterIteration()
            .execute(() -> {
              task.run();
              atEnd.complete(List.copyOf(ran));
            });
        loop.execute(() -> loop.execute(task));
      });

      assertThat(atEnd.get()).containsExactly(loop, loop);
    }
  }
}
