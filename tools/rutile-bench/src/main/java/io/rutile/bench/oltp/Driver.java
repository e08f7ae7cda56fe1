package io.rutile.bench.oltp;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.log.LogConfig;
import io.rutile.base.log.Logging;
import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import io.rutile.bench.oltp.Transaction.Priority;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.Rutile;
import io.rutile.client.RutileClientException;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import tools.jackson.databind.json.JsonMapper;

/**
 * The load generator for {@code bin/bench-compare}. It runs for as long as the cluster does, so
 * that, like an application, it has warm code and cached routes when a store stops. It reads one
 * command per line, and responds to each with a line of JSON:
 *
 * <ul>
 *   <li>{@code load} inserts the rows of both tables, and splits the first table into the
 *       configured number of regions.
 *   <li>{@code mixed CALLERS RATE READ_PERCENT} starts gets and single-row updates on the first
 *       table. A rate of 0 means no limit.
 *   <li>{@code queries LONG} starts short queries of 100 rows, while {@code LONG} other sessions
 *       run sums over the whole second table. Of those, only the throughput is reported.
 *   <li>{@code priority LONG} repeats that sum at high priority in one session, while {@code LONG}
 *       others run it at low priority.
 *   <li>{@code stop} ends the load and reports its results.
 *   <li>{@code touch} returns once a write to every region has succeeded.
 * </ul>
 *
 * <p>Owned by: the main thread.
 */
public final class Driver {
  private static final Table KEY_VALUE_TABLE = Table.ALL.getFirst();
  private static final Table QUERY_TABLE = Table.ALL.getLast();
  private static final int LOADING_SESSIONS = 8;
  private static final int SHORT_QUERY_SESSIONS = 16;
  private static final int SHORT_QUERIES_PER_SECOND = 50;

  /**
   * With a session per region, the retries would take the CPU from the stores that are starting.
   */
  private static final int TOUCHING_SESSIONS = 16;

  /** A long query lists only every Nth row key, which is enough to find the table's regions. */
  private static final int LONG_QUERY_STRIDE = 1000;

  private final Database database;
  private final Rutile client;
  private final int rows;
  private final int regions;
  private final SplittableRandom seeds = new SplittableRandom(1);
  private List<Callers> running = List.of();

  private Driver(Database database, Rutile client, int rows, int regions) {
    this.database = database;
    this.client = client;
    this.rows = rows;
    this.regions = regions;
  }

  /**
   * Arguments: PD's address, the number of rows per table, the number of regions, and the
   * certificate directory.
   */
  public static void main(String[] args) throws IOException {
    Logging.start(LogConfig.quiet());
    Path ca = Path.of(args[3], "ca.pem");
    Path cert = Path.of(args[3], "cert.pem");
    Path key = Path.of(args[3], "key.pem");
    var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try (TlsIdentity tls = TlsIdentity.load(new TlsFiles(ca, cert, key, AllowedNames.ANY));
        Database database = new Database(args[0], ChannelOptions.of(tls), null);
        Rutile client = Rutile.connect(args[0], ClientOptions.DEFAULT.withTls(ca, cert, key))) {
      var driver =
          new Driver(database, client, Integer.parseInt(args[1]), Integer.parseInt(args[2]));
      for (String line; (line = commands.readLine()) != null; ) {
        System.out.println(JsonMapper.shared().writeValueAsString(driver.run(line.split(" ", -1))));
      }
    }
  }

  private Map<String, Number> run(String[] command) {
    int[] numbers =
        IntStream.range(1, command.length).map(i -> Integer.parseInt(command[i])).toArray();
    switch (command[0]) {
      case "load" -> load();
      case "mixed" -> startMixed(numbers[0], numbers[1], numbers[2]);
      case "queries" -> startQueries(numbers[0]);
      case "priority" -> startPriorityQueries(numbers[0]);
      case "touch" -> touchAllRegions();
      case "stop" -> {
        return stop();
      }
      default -> throw new IllegalArgumentException("unknown command: " + command[0]);
    }
    return Map.of();
  }

  private Map<String, Number> stop() {
    List<Map<String, Number>> results = running.stream().map(Callers::stop).toList();
    Map<String, Number> report = new HashMap<>(results.getFirst());
    if (results.size() > 1) {
      report.put("long_per_second", results.getLast().get("per_second"));
    }
    return report;
  }

  private void load() {
    new Sessions(database, LOADING_SESSIONS, rows, seeds.nextLong()).createTables();
    database.split(regionStarts().mapToObj(KEY_VALUE_TABLE::rowKey).toList());
  }

  /** Returns the ID of the first row of each region. */
  private IntStream regionStarts() {
    return IntStream.range(0, regions).map(i -> 1 + (int) ((long) i * rows / regions)).distinct();
  }

  private void startMixed(int callers, int rate, int readPercent) {
    Consumer<SplittableRandom> operation =
        random -> {
          int id = random.nextInt(rows) + 1;
          if (random.nextInt(100) < readPercent) {
            if (client.snapshot().get(key(id)).isEmpty()) {
              throw new IllegalStateException("row " + id + " is missing");
            }
          } else {
            update(id, random);
          }
        };
    running = List.of(new Callers(callers, rate, seeds, operation));
  }

  private void update(int id, SplittableRandom random) {
    Bytes value = Bytes.of(Table.Row.random(random, rows).encode().toByteArray());
    client.update(transaction -> transaction.put(key(id), value));
  }

  private static Bytes key(int id) {
    return Bytes.of(KEY_VALUE_TABLE.rowKey(id).toByteArray());
  }

  private void startQueries(int longSessions) {
    Consumer<SplittableRandom> shortQuery =
        random -> {
          int first = random.nextInt(rows) + 1;
          sum(
              IntStream.range(first, first + RangeQuery.ROWS)
                  .mapToObj(QUERY_TABLE::rowKey)
                  .toList(),
              Priority.DEFAULT);
        };
    running =
        List.of(
            new Callers(SHORT_QUERY_SESSIONS, SHORT_QUERIES_PER_SECOND, seeds, shortQuery),
            startLongQueries(longSessions, Priority.DEFAULT));
  }

  private void startPriorityQueries(int lowSessions) {
    running =
        List.of(startLongQueries(1, Priority.HIGH), startLongQueries(lowSessions, Priority.LOW));
  }

  private Callers startLongQueries(int sessions, Priority priority) {
    List<ByteString> wholeTable =
        IntStream.iterate(1, id -> id <= rows, id -> id + LONG_QUERY_STRIDE)
            .mapToObj(QUERY_TABLE::rowKey)
            .toList();
    return new Callers(sessions, 0, seeds, _ -> sum(wholeTable, priority));
  }

  private void sum(List<ByteString> keys, Priority priority) {
    new Transaction(database, database.timestamp())
        .query(RangeQuery.SUM.plan(QUERY_TABLE), keys, priority);
  }

  private void touchAllRegions() {
    long deadline = Clock.system().monotonicNanos() + 5 * Database.TIMEOUT.toNanos();
    try (ExecutorService executor = Executors.newFixedThreadPool(TOUCHING_SESSIONS)) {
      regionStarts()
          .mapToObj(id -> CompletableFuture.runAsync(() -> touch(id, deadline), executor))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private void touch(int id, long deadlineNanos) {
    while (true) {
      try {
        update(id, new SplittableRandom(id));
        return;
      } catch (RutileClientException e) {
        if (Clock.system().monotonicNanos() - deadlineNanos > 0) {
          throw e;
        }
      }
    }
  }
}
