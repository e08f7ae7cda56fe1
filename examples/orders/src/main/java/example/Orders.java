package example;

import io.rutile.client.Bytes;
import io.rutile.client.KeyReader;
import io.rutile.client.KeyValue;
import io.rutile.client.Page;
import io.rutile.client.Rutile;
import io.rutile.client.Sequence;
import io.rutile.client.Snapshot;
import io.rutile.client.Subspace;
import io.rutile.client.Transaction;
import io.rutile.client.Tuple;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Customers and their orders. Any number of processes can share them. */
public final class Orders {
  /**
   * Maps (customer) to the email address.
   */
  private static final Subspace CUSTOMERS = Subspace.of("customer");

  /**
   * Maps (email address) to the customer, as a unique constraint.
   */
  private static final Subspace EMAILS = Subspace.of("email");

  /**
   * Maps (customer, order) to (product, cents, status).
   */
  private static final Subspace ORDERS = Subspace.of("order");

  /**
   * A secondary index with keys (status, order, customer) and empty values.
   */
  private static final Subspace BY_STATUS = Subspace.of("order-by-status");

  private static final Subspace COUNTERS = Subspace.of("counter");

  public enum Status {
    OPEN,
    SHIPPED
  }

  public record Order(long customer, long id, String product, long cents, Status status) {}

  /**
   * A page of orders, with the tokens for the older and newer pages.
   */
  public record History(List<Order> orders, Optional<String> older, Optional<String> newer) {}

  private final Rutile db;
  private final Prices prices;
  private final Sequence ids;

  public Orders(Rutile db, Prices prices) {
    this.db = db;
    this.prices = prices;
    this.ids = db.sequence(COUNTERS.key("id"), 100);
  }

  /**
   * Returns the new customer's ID.
   *
   * @throws io.rutile.client.KeyExistsException if the address is taken
   */
  public long register(String email) {
    long customer = ids.next();
    db.update(tx -> {
      tx.insert(EMAILS.key(email), Bytes.ofLong(customer));
      tx.put(CUSTOMERS.key(customer), Bytes.of(email));
    });
    return customer;
  }

  /** Writes the order, its index entry and the revenue, all or nothing and exactly once. */
  public Order place(long customer, String product) {
    long cents = prices.cents(product).orElseThrow(() -> new IllegalArgumentException(product));
    Order order = new Order(customer, ids.next(), product, cents, Status.OPEN);
    db.update(tx -> {
      save(tx, order);
      tx.add(COUNTERS.key("revenue"), cents);
    });
    return order;
  }

  /**
   * Marks an order as shipped. Returns false if the order is not open.
   */
  public boolean ship(long customer, long id) {
    return db.run(tx -> {
      Optional<Order> open = find(tx, customer, id).filter(order -> order.status() == Status.OPEN);
      open.ifPresent(order -> {
        tx.delete(indexKey(order));
        save(tx, new Order(customer, id, order.product(), order.cents(), Status.SHIPPED));
      });
      return open.isPresent();
    });
  }

  /**
   * Returns a page of a customer's orders, highest ID first.
   * @param token the page token, or null for the first page. It may come from a browser, because no token gives access to another customer's orders.
   */
  public History history(long customer, int size, String token) {
    Page page = db.snapshot().scan(ORDERS.range(customer)).reverse().page(size, token);
    List<Order> orders = page.entries().stream().map(Orders::toOrder).toList();
    return new History(orders, page.next(), page.previous());
  }

  /** Reads the index and the orders from one snapshot, so that they agree. */
  public List<Order> withStatus(Status status, int limit) {
    Snapshot now = db.snapshot();
    List<Bytes> keys =
        now.scan(BY_STATUS.range(status.name())).limit(limit).stream()
            .map(entry -> BY_STATUS.unpack(entry.key()))
            .map(index -> ORDERS.key(index.getLong(2), index.getLong(1)))
            .toList();
    Map<Bytes, Bytes> values = now.getAll(keys);
    return keys.stream().map(key -> toOrder(new KeyValue(key, values.get(key)))).toList();
  }

  public long revenueCents() {
    return db.snapshot().get(COUNTERS.key("revenue")).map(Bytes::toLong).orElse(0L);
  }

  private static void save(Transaction tx, Order order) {
    Tuple fields = Tuple.of(order.product(), order.cents(), order.status().name());
    tx.put(ORDERS.key(order.customer(), order.id()), fields.pack());
    tx.put(indexKey(order), Bytes.EMPTY);
  }

  private static Bytes indexKey(Order order) {
    return BY_STATUS.key(order.status().name(), order.id(), order.customer());
  }

  private static Optional<Order> find(KeyReader reader, long customer, long id) {
    Bytes key = ORDERS.key(customer, id);
    return reader.get(key).map(value -> toOrder(new KeyValue(key, value)));
  }

  private static Order toOrder(KeyValue entry) {
    Tuple key = ORDERS.unpack(entry.key());
    Tuple fields = Tuple.unpack(entry.value());
    Status status = Status.valueOf(fields.getString(2));
    return new Order(
        key.getLong(0), key.getLong(1), fields.getString(0), fields.getLong(1), status);
  }
}
