package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.rutile.client.Rutile;
import io.rutile.testing.RutileTest;
import io.rutile.testing.TestCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@RutileTest
@Timeout(120)
class WorkQueueTest {
  @Test
  void itemsLeaveInOrder(TestCluster cluster) throws InterruptedException {
    try (Rutile db = Rutile.connect(cluster.pdEndpoint())) {
      WorkQueue queue = new WorkQueue(db, "ordered");
      queue.add("first");
      queue.add("second");

      assertEquals("first", queue.take());
      assertEquals("second", queue.take());
      assertEquals(Optional.empty(), queue.poll());
    }
  }

  @Test
  void eachWaitingConsumerGetsADifferentItem(TestCluster cluster) throws Exception {
    List<String> jobs = List.of("a", "b", "c", "d", "e", "f");
    ExecutorService consumers = Executors.newFixedThreadPool(3);
    try (Rutile db = Rutile.connect(cluster.pdEndpoint())) {
      WorkQueue queue = new WorkQueue(db, "shared");
      List<Future<String>> waiting =
          jobs.stream().map(job -> consumers.submit(queue::take)).toList();

      jobs.forEach(queue::add);

      List<String> taken = new ArrayList<>();
      for (Future<String> consumer : waiting) {
        taken.add(consumer.get());
      }
      assertEquals(jobs, taken.stream().sorted().toList());
    } finally {
      consumers.shutdownNow();
    }
  }
}
