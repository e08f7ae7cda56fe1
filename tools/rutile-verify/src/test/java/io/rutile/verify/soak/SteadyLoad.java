package io.rutile.verify.soak;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.SnapshotTooOldException;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.UnavailableException;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.workload.Clients;
import io.rutile.verify.workload.Connections;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;

/**
 * Workloads that run at fixed rates and keep the amount of live data constant. Each has its own
 * thread and numbers its steps. A step that times out is retried, and a workload that falls behind
 * catches up, so every quarter of a run does the same work.
 */
final class SteadyLoad implements AutoCloseable {
  private static final int BATCH = 8;
  private static final int ROWS = 8_000;
  private static final int RAW_ROWS = 1_000;
  private static final int QUEUE_LENGTH = 1_000;
  private static final int TABLE_BATCH = 100;

  /** A prime number, so that the samples see tables of every age. */
  private static final int STEPS_PER_TABLE = 47;

  private static final int LIVE_TABLES = 2;
  private static final Duration TTL = Duration.ofMinutes(1);
  private static final Bytes LOCKED = Bytes.of("hot/locked");
  private static final Bytes COUNTER = Bytes.of("hot/counter");

  private final Rutile db;
  private final PdClient pd;
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final Clients clients = new Clients(() -> {});
  private final AtomicLong operations = new AtomicLong();
  private final AtomicLong failures = new AtomicLong();

  SteadyLoad(Connections connections) {
    db = connections.db();
    pd = connections.pd();
  }

  void start() {
    for (int first = 0; first < ROWS; first += 500) {
      preload(rows("row/", LongStream.range(first, first + 500), first));
    }
    preload(rows("queue/", LongStream.range(0, QUEUE_LENGTH), 0));
    preload(Map.of(LOCKED, LOCKED, COUNTER, Bytes.ofLong(0)));
    run("overwrite", 3, step -> write(rows("row/", randomIds(step, ROWS), step)));
    run("read", 3, this::read);
    run("queue", 2, this::advanceQueue);
    run("lock-0", 2, this::lock);
    run("lock-1", 2, this::lock);
    run("raw", 1, step -> db.raw().putAll(rows("raw/", randomIds(step, RAW_ROWS), step)));
    run("ttl", 2, this::writeExpiring);
    run("tables", 1, this::fillTable);
  }

  private void preload(Map<Bytes, Bytes> rows) {
    var _ =
        Connections.withRetries(() -> {
          write(rows);
          return rows;
        });
  }

  private void run(String name, int perSecond, LongConsumer step) {
    long startNanos = System.nanoTime();
    long periodNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    AtomicLong done = new AtomicLong();
    clients.start(
        name,
        () -> {
          TimeUnit.NANOSECONDS.sleep(startNanos + done.get() * periodNanos - System.nanoTime());
          try {
            step.accept(done.get());
            done.incrementAndGet();
            operations.incrementAndGet();
          } catch (RuntimeException e) {
            if (!(Clients.isTolerable(e)
                || e instanceof SnapshotTooOldException
                || e instanceof StatusRuntimeException)) {
              throw e;
            }
            failures.incrementAndGet();
            System.out.println("step " + done + " of " + name + " failed: " + e);
            TimeUnit.NANOSECONDS.sleep(periodNanos);
          }
        });
  }

  private void write(Map<Bytes, Bytes> rows) {
    db.update(txn -> rows.forEach(txn::put));
  }

  private void read(long step) {
    Bytes key = key("row/", new SplittableRandom(-step).nextInt(ROWS - BATCH));
    switch ((int) (step % 3)) {
      case 0 -> assertThat(db.snapshot().get(key)).isPresent();
      case 1 -> assertThat(db.snapshot().get(LOCKED)).contains(LOCKED);
      default ->
          assertThat(db.snapshot().scan(prefix("row/").after(key)).limit(BATCH).toList())
              .hasSize(BATCH);
    }
  }

  /** Scans for the head from the start of the queue, across all deleted entries. */
  private void advanceQueue(long step) {
    long first = step * BATCH;
    db.update(txn -> {
      List<KeyValue> head = txn.scan(prefix("queue/")).limit(BATCH).toList();
      if (head.getFirst().key().equals(key("queue/", first + BATCH))) {
        return; // An earlier attempt with an undetermined outcome has committed.
      }
      assertThat(head.getFirst().key()).isEqualTo(key("queue/", first));
      head.forEach(entry -> txn.delete(entry.key()));
      rows("queue/", batchFrom(first + QUEUE_LENGTH), step).forEach(txn::put);
    });
  }

  /**
   * One of the two rows is locked but never written, like a parent row that foreign keys refer to.
   */
  private void lock(long step) {
    try (Transaction txn = db.begin(TransactionOptions.PESSIMISTIC)) {
      Map<Bytes, Bytes> found = txn.getAll(List.of(LOCKED, COUNTER));
      txn.put(COUNTER, Bytes.ofLong(found.get(COUNTER).toLong() + 1));
      if (step % 10 > 0) {
        txn.commit();
      }
    }
  }

  private void writeExpiring(long step) {
    db.raw().withTtl(TTL).putAll(rows("ttl/", batchFrom(step * BATCH), step));
    if (step % 4 == 0) {
      var _ = db.raw().scan(prefix("ttl/")).limit(1).toList();
    }
  }

  private void fillTable(long step) {
    long table = step / STEPS_PER_TABLE;
    if (step % STEPS_PER_TABLE == 0 && table > LIVE_TABLES) {
      drop(prefix(tableName(table - LIVE_TABLES - 1)));
    }
    write(
        rows(
            tableName(table),
            LongStream.range(step * TABLE_BATCH, (step + 1) * TABLE_BATCH),
            step));
  }

  /** Destroys the range on each store, as TiDB's GC does. */
  private void drop(Range table) {
    var request =
        UnsafeDestroyRangeRequest.newBuilder()
            .setStartKey(requestKey(table.start()))
            .setEndKey(requestKey(table.end()))
            .build();
    for (Store store : PdClient.await(pd.getAllStores(true))) {
      var response =
          TikvGrpc.newBlockingStub(channels.channel(store.getAddress()))
              .withDeadlineAfter(1, TimeUnit.MINUTES)
              .unsafeDestroyRange(request);
      if (response.hasRegionError() || !response.getError().isEmpty()) {
        throw new UnavailableException(response.toString());
      }
    }
    assertThat(db.snapshot().scan(table).limit(1).toList()).isEmpty();
  }

  private static ByteString requestKey(Bytes key) {
    return ByteString.copyFrom(Keyspace.txnV2(0).toRequestKey(key.toByteArray()));
  }

  private static String tableName(long table) {
    return "table/%06d/".formatted(table);
  }

  private static Range prefix(String prefix) {
    return Range.prefix(Bytes.of(prefix));
  }

  private static Bytes key(String prefix, long id) {
    return Bytes.of(prefix).concat(Bytes.ofLong(id));
  }

  private static LongStream batchFrom(long first) {
    return LongStream.range(first, first + BATCH);
  }

  private static LongStream randomIds(long seed, int bound) {
    return new SplittableRandom(seed).longs(BATCH, 0, bound);
  }

  /** Values are incompressible, and every other one is long enough for the default CF. */
  private static Map<Bytes, Bytes> rows(String prefix, LongStream ids, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Map<Bytes, Bytes> rows = new HashMap<>();
    ids.forEach(id -> {
      byte[] value = new byte[id % 2 == 0 ? 100 : 1_500];
      random.nextBytes(value);
      rows.put(key(prefix, id), Bytes.of(value));
    });
    return rows;
  }

  long operations() {
    return operations.get();
  }

  long failures() {
    return failures.get();
  }

  /** Throws if a workload has read a wrong result. */
  void check() {
    clients.check();
  }

  /** Stops the workloads, and checks that GC has not removed any live row. */
  void finish() {
    clients.end();
    assertThat(count("row/")).isEqualTo(ROWS);
    assertThat(count("queue/")).isEqualTo(QUEUE_LENGTH);
  }

  private long count(String prefix) {
    return Connections.withRetries(() -> db.snapshot().scan(prefix(prefix)).stream().count());
  }

  @Override
  public void close() {
    clients.abandon();
    channels.close();
  }
}
