package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import example.Orders.History;
import example.Orders.Order;
import example.Orders.Status;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.ConflictException;
import io.rutile.client.KeyExistsException;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.Watch;
import io.rutile.testing.RutileTest;
import io.rutile.testing.TestCluster;
import io.rutile.testing.TestStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@RutileTest(stores = 3)
@Timeout(300)
class OrdersTest {
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private Rutile db;
  private Prices prices;
  private Orders orders;

  @BeforeEach
  void connect(TestCluster cluster) {
    ClientOptions patient = ClientOptions.DEFAULT.withTimeout(Duration.ofMinutes(1));
    db = Rutile.connect(cluster.pdEndpoint(), patient);
    prices = new Prices(db);
    orders = new Orders(db, prices);
  }

  @AfterEach
  void disconnect() {
    threads.shutdownNow();
    prices.close();
    db.close();
  }

  private static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      Thread.sleep(20);
    }
  }

  private void setPrice(String product, long cents) throws Exception {
    prices.set(product, cents);
    await(() -> prices.cents(product).equals(Optional.of(cents)));
  }

  @Test
  void anAddressRegistersOnce() {
    orders.register("ann@example.com");

    assertThrows(KeyExistsException.class, () -> orders.register("ann@example.com"));
  }

  @Test
  void pagesGoBothWaysAndStayWithTheirCustomer() throws Exception {
    long bob = orders.register("bob@example.com");
    long eve = orders.register("eve@example.com");
    setPrice("tea", 300);
    Order first = orders.place(bob, "tea");
    Order second = orders.place(bob, "tea");
    Order third = orders.place(bob, "tea");

    History newest = orders.history(bob, 2, null);
    String token = newest.older().orElseThrow();
    History oldest = orders.history(bob, 2, token);

    assertEquals(List.of(third, second), newest.orders());
    assertEquals(List.of(first), oldest.orders());
    assertEquals(newest, orders.history(bob, 2, oldest.newer().orElseThrow()));
    assertThrows(IllegalArgumentException.class, () -> orders.history(eve, 2, token));
  }

  @Test
  void aLoginEndsByLoggingOutOrByItself() throws Exception {
    try (Logins logins = new Logins(db, Duration.ofHours(1))) {
      UUID token = logins.logIn(7);
      assertEquals(Optional.of(7L), logins.authenticate(token));
      logins.logOut(token);
      assertEquals(Optional.empty(), logins.authenticate(token));
    }
    try (Logins logins = new Logins(db, Duration.ofMillis(100));
        Watch watch = db.watch(Logins.LOGINS.key())) {
      UUID token = logins.logIn(7);
      Bytes key = Logins.LOGINS.key(token);
      await(() -> {
        var change = watch.take();
        return change.isDelete() && change.key().equals(key);
      });
      assertEquals(Optional.empty(), logins.authenticate(token));
    }
  }

  @Test
  void aStalledHolderIsFencedOff() throws Exception {
    Lease lease = new Lease(db, "shipping", Duration.ofSeconds(1));
    Lease rival = new Lease(db, "shipping", Duration.ofHours(1));
    List<Long> tokens = new ArrayList<>();

    // On a busy machine, the lease can run out before its first renewal.
    await(() -> {
      Optional<Long> token = lease.acquire();
      try (Transaction stalled = db.begin()) {
        if (token.isEmpty() || !lease.renew(stalled, token.get())) {
          return false;
        }
        tokens.add(token.get());
        await(() -> rival.acquire().map(tokens::add).isPresent());
        assertThrows(ConflictException.class, stalled::commit);
        return true;
      }
    });

    assertTrue(tokens.get(1) > tokens.get(0));
    assertEquals(Optional.empty(), lease.acquire());
    assertFalse(db.<Boolean>run(tx -> lease.renew(tx, tokens.get(0))));
    assertTrue(db.<Boolean>run(tx -> rival.renew(tx, tokens.get(1))));
  }

  @Test
  void everythingAddsUpWhileStoresAreKilled(TestCluster cluster) throws Exception {
    long cat = orders.register("cat@example.com");
    setPrice("cake", 1);
    long revenueBefore = orders.revenueCents();
    Queue<Order> placed = new ConcurrentLinkedQueue<>();
    Queue<Long> tokens = new ConcurrentLinkedQueue<>();
    AtomicBoolean done = new AtomicBoolean();
    Lease lease = new Lease(db, "report", Duration.ofMillis(50));

    try (Logins logins = new Logins(db, Duration.ofHours(1))) {
      UUID login = logins.logIn(cat);
      Callable<Void> shopping =
          () -> {
            while (!done.get()) {
              Order order = orders.place(logins.authenticate(login).orElseThrow(), "cake");
              assertTrue(order.id() % 2 == 1 || orders.ship(cat, order.id()));
              lease.acquire().ifPresent(tokens::add);
              placed.add(order);
            }
            return null;
          };
      List<Future<Void>> shoppers = List.of(threads.submit(shopping), threads.submit(shopping));
      for (TestStore store : cluster.stores()) {
        store.kill();
        setPrice("cake", 100 * store.id());
        int target = placed.size() + 5;
        await(() -> placed.size() >= target || shoppers.stream().anyMatch(Future::isDone));
        store.restart();
      }
      done.set(true);
      for (Future<Void> shopper : shoppers) {
        shopper.get();
      }
    }

    List<Order> stored = allOrders(cat);
    assertEquals(
        placed.stream().map(Order::id).sorted(Comparator.reverseOrder()).toList(),
        stored.stream().map(Order::id).toList());
    assertEquals(
        placed.stream().mapToLong(Order::cents).sum(), orders.revenueCents() - revenueBefore);
    for (Status status : Status.values()) {
      assertEquals(
          stored.stream()
              .filter(order -> order.status() == status)
              .sorted(Comparator.comparing(Order::id))
              .toList(),
          orders.withStatus(status, Integer.MAX_VALUE).stream()
              .filter(order -> order.customer() == cat)
              .toList());
    }
    // No two holders overlapped: the upper bits of a token are its time in milliseconds.
    long[] acquired = tokens.stream().mapToLong(token -> token >> 18).sorted().toArray();
    assertTrue(acquired.length > 1);
    for (int i = 1; i < acquired.length; i++) {
      assertTrue(acquired[i] - acquired[i - 1] >= 50);
    }
  }

  private List<Order> allOrders(long customer) {
    History page = orders.history(customer, 10, null);
    List<Order> all = new ArrayList<>(page.orders());
    while (page.older().isPresent()) {
      page = orders.history(customer, 10, page.older().get());
      all.addAll(page.orders());
    }
    return all;
  }
}
