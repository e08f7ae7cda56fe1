package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.rutile.client.Rutile;
import io.rutile.testing.RutileTest;
import io.rutile.testing.TestCluster;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@RutileTest
class BookingsTest {
  private Rutile db;
  private Bookings bookings;

  @BeforeEach
  void connect(TestCluster cluster) {
    db = Rutile.connect(cluster.pdEndpoint());
    bookings = new Bookings(db);
  }

  @AfterEach
  void disconnect() {
    db.close();
  }

  @Test
  void bookingsMayTouchButNotOverlap() {
    assertTrue(bookings.book(1, minute(60), minute(120)));

    assertFalse(bookings.book(1, minute(30), minute(61)));
    assertFalse(bookings.book(1, minute(119), minute(180)));
    assertTrue(bookings.book(1, minute(0), minute(60)));
    assertTrue(bookings.book(1, minute(120), minute(180)));
  }

  @Test
  void oneOfManyConcurrentGuestsGetsTheRoom() {
    Executor threads = task -> new Thread(task).start();
    List<CompletableFuture<Boolean>> guests =
        IntStream.range(0, 8)
            .mapToObj(i ->
                CompletableFuture.supplyAsync(
                    () -> bookings.book(2, minute(i), minute(i + 60)), threads))
            .toList();

    assertEquals(1, guests.stream().filter(CompletableFuture::join).count());
  }

  private static Instant minute(int minute) {
    return Instant.parse("2030-01-01T09:00:00Z").plusSeconds(60L * minute);
  }
}
