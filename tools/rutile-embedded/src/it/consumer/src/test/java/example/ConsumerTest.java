package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.embedded.RutileCluster;
import io.rutile.profiler.ProfilerGuard;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ConsumerTest {
  @Test
  void profilesATransactionOnAnEmbeddedCluster() throws Exception {
    Bytes key = Bytes.of("hello");
    Bytes value = Bytes.of("world");
    try (RutileCluster cluster = RutileCluster.start(1);
        ProfilerGuard profiler = ProfilerGuard.start(99);
        Rutile db = Rutile.connect(cluster.pdEndpoint())) {
      db.run(tx -> {
        tx.put(key, value);
        return value;
      });
      assertEquals(Optional.of(value), db.run(tx -> tx.get(key)));
      assertNotEquals(0, profiler.stop().svg().length);
    }
  }
}
