package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.UndeterminedException;
import io.rutile.testing.RutileTest;
import io.rutile.testing.TestCluster;
import io.rutile.testing.TestStore;
import java.time.Duration;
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
            .filter(i -> bank.transfer("ann", "bob", 1))
            .count();

    assertEquals(30, accepted);
    assertEquals(30, bank.balance("bob"));
    assertEquals(total, bank.total());
  }

  @Test
  void aTransferInDoubtIsSettledAfterTheOutage(TestCluster cluster) {
    bank.open("cat", 10);
    bank.open("dan", 0);
    ClientOptions impatient = ClientOptions.DEFAULT.withTimeout(Duration.ofSeconds(3));
    String token;
    try (Rutile other = Rutile.connect(cluster.pdEndpoint(), impatient)) {
      Transaction gift = other.begin();
      gift.put(Bytes.of("bank/account/cat"), Bytes.ofLong(3));
      gift.put(Bytes.of("bank/account/dan"), Bytes.ofLong(7));
      gift.get(Bytes.of("bank/")); // Connects to the leader, so that the commit is sent.
      cluster.stores().forEach(TestStore::pause);
      token = assertThrows(UndeterminedException.class, gift::commit).token().orElseThrow();
    }
    cluster.stores().forEach(TestStore::resume);

    if (!bank.wasApplied(token)) {
      assertTrue(bank.transfer("cat", "dan", 7));
    }

    assertEquals(7, bank.balance("dan"));
    assertFalse(bank.transfer("cat", "dan", 7));
  }

  @Test
  void transfersSurviveTheLossOfAnyStore(TestCluster cluster) {
    bank.open("eve", 10);
    bank.open("fay", 0);

    for (TestStore store : cluster.stores()) {
      store.kill();
      assertTrue(bank.transfer("eve", "fay", 1));
      store.restart();
    }
    cluster.stores().get(0).pause(); // The store is resumed after the test.
    assertTrue(bank.transfer("eve", "fay", 1));

    assertEquals(4, bank.balance("fay"));
  }
}
