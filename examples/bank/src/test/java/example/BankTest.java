package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.rutile.client.Rutile;
import io.rutile.testing.RutileTest;
import io.rutile.testing.TestCluster;
import io.rutile.testing.TestStore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@RutileTest(stores = 3)
class BankTest {
  private Rutile db;
  private Bank bank;

  @BeforeEach
  void connect(TestCluster cluster) {
    db = Rutile.connect(cluster.pdEndpoint());
    bank = new Bank(db);
  }

  @AfterEach
  void disconnect() {
    db.close();
  }

  @Test
  void concurrentTransfersKeepTheTotal() {
    bank.open("ann", 30);
    bank.open("bob", 0);
    long total = bank.total();

    long accepted =
        IntStream.range(0, 40)
            .parallel()
            .filter(i -> bank.transfer("rent-" + i, "ann", "bob", 1))
            .count();

    assertEquals(30, accepted);
    assertEquals(30, bank.balance("bob"));
    assertEquals(total, bank.total());
  }

  @Test
  void aRepeatedTransferIsAppliedOnce() {
    bank.open("cat", 10);
    bank.open("dan", 0);

    assertTrue(bank.transfer("gift", "cat", "dan", 7));
    assertTrue(bank.transfer("gift", "cat", "dan", 7));
    assertFalse(bank.transfer("another gift", "cat", "dan", 7));

    assertEquals(7, bank.balance("dan"));
  }

  @Test
  void transfersSurviveTheLossOfAnyStore(TestCluster cluster) {
    bank.open("eve", 10);
    bank.open("fay", 0);

    for (TestStore store : cluster.stores()) {
      store.kill();
      assertTrue(bank.transfer("crash-" + store.id(), "eve", "fay", 1));
      store.restart();
    }
    cluster.stores().get(0).pause(); // It is resumed after the test.
    assertTrue(bank.transfer("pause", "eve", "fay", 1));

    assertEquals(4, bank.balance("fay"));
  }
}
