package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.metapb.Peer;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.Checksum;
import io.rutile.verify.pairs.History;
import io.rutile.verify.pairs.Observation;
import io.rutile.verify.pairs.ResultChecker;
import io.rutile.verify.pairs.View;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A client that reads tables through every {@link View} except streams and backups, and reports the
 * results to the {@link ResultChecker}.
 */
final class TableReader {
  private static final List<View> RPCS =
      List.of(View.GET, View.SCAN, View.QUERY, View.CACHED_QUERY, View.CHECKSUM);
  private static final List<View> RAW_RPCS = List.of(View.GET, View.SCAN, View.CHECKSUM);
  private static final List<View> VIEWS =
      Stream.concat(RPCS.stream(), Stream.of(View.FOLLOWER_READ, View.STALE_READ)).toList();

  private static final Pattern VALUE_NOT_FOUND =
      Pattern.compile("default not found|DefaultNotFound");

  private static final long MAX_PAUSE_NANOS = 600 * World.MILLI;
  private static final long READ_NANOS = 5 * World.SECOND;

  private final TableCluster cluster;
  private final World world;
  private final History history;
  private final ResultChecker checker;
  private final SplittableRandom random;
  private final SliceReads.QueryCache cache = new SliceReads.QueryCache();

  TableReader(
      TableCluster cluster, History history, ResultChecker checker, SplittableRandom random) {
    this.cluster = cluster;
    this.world = cluster.world();
    this.history = history;
    this.checker = checker;
    this.random = random;
  }

  void start(Phase phase) {
    world.start(
        "reader",
        self -> {
          while (phase.sleep(random.nextLong(MAX_PAUSE_NANOS))) {
            Table table = RandomChoices.oneOf(random, cluster.layout.tables());
            read(RandomChoices.oneOf(random, VIEWS), table, randomTimestamp(table));
          }
        });
  }

  /** Reads the current state of a table once through each view. */
  void readAllViews(Table table) {
    long now = world.timestamp();
    cluster.gc.acquireHold(now);
    VIEWS.forEach(view -> read(view, table, now));
    cluster.gc.releaseHold(now);
  }

  /** Reads a table through each view at a timestamp that GC has passed. */
  void readBelowSafePoint(Table table, long readTs) {
    VIEWS.forEach(view -> read(view, table, readTs));
  }

  /** Fills the query cache, so that the next query can hit it. */
  void fillCache(Table table) {
    read(View.CACHED_QUERY, table, world.timestamp());
  }

  /** Scans a table without giving up. The cluster must be healthy. */
  void verify(Table table) {
    long readTs = world.timestamp();
    long fromMillis = world.wallMillis();
    Map<String, String> rows = rows(table, readTs);
    long doneTs = world.timestamp();
    checker.reportRows(
        new Observation(View.SCAN, readTs, doneTs, fromMillis, world.wallMillis()),
        table.keys(),
        rows);
  }

  /**
   * Picks the current timestamp, or one at or just before a change. It is below the safe point only
   * with {@code gc.retention}.
   */
  private long randomTimestamp(Table table) {
    long now = world.timestamp();
    SimGc gc = cluster.gc;
    long oldest = gc.hasRetention() && random.nextInt(4) == 0 ? 0 : gc.safePoint();
    List<Long> changes =
        List.copyOf(
            history
                .versions(RandomChoices.oneOf(random, table.keys()))
                .tailMap(oldest, false)
                .keySet());
    return table.raw() || changes.isEmpty() || random.nextBoolean()
        ? now
        : Math.min(now, RandomChoices.oneOf(random, changes) - random.nextInt(2));
  }

  /** Reads a table, skipping regions that time out. */
  private void read(View view, Table table, long readTs) {
    if (table.raw() && (view == View.QUERY || view == View.CACHED_QUERY)) {
      if (cluster.coverage.expectsRejections()) {
        queryRawKeys(view, table, readTs);
      }
      return;
    }
    if (table.raw() && view == View.STALE_READ && cluster.coverage.hasTikv()) {
      return; // TiKV serves it from any replica, however far behind.
    }
    boolean isProtectedFromGc = readTs >= cluster.gc.safePoint();
    long holdTs = isProtectedFromGc ? readTs : Long.MAX_VALUE;
    cluster.gc.acquireHold(holdTs);
    View rpc =
        RPCS.contains(view) ? view : RandomChoices.oneOf(random, table.raw() ? RAW_RPCS : RPCS);
    List<Long> pushed = new ArrayList<>();
    cluster.forEachRegion(
        table,
        world.now() + READ_NANOS,
        slice -> {
          Context.Builder context = contextFor(view, slice).addAllResolvedLocks(pushed);
          try {
            readSlice(view, rpc, new SliceReads(cluster, slice, context.build(), readTs, random));
            return true;
          } catch (SliceReads.ReadFailure e) {
            if (!isProtectedFromGc && e.error.getAbort().contains("below the GC safe point")) {
              checker.reportRefusal(Change.GC_PAST_READER, view);
              return true;
            }
            if (!mayOverlapTikvsRangeDeletion(e.error)) {
              resolveConflict(e.error, isProtectedFromGc ? readTs : 0, pushed);
            }
            return false;
          }
        });
    cluster.gc.releaseHold(holdTs);
  }

  /**
   * TiKV deletes a range from one column family after another, so a read can find a version whose
   * value is gone. If it stays that way, {@link #verify} fails.
   */
  private boolean mayOverlapTikvsRangeDeletion(KeyError error) {
    return cluster.coverage == Coverage.TABLE_CHANGES
        && VALUE_NOT_FOUND.matcher(error.getAbort()).find();
  }

  private Context.Builder contextFor(View view, Slice slice) {
    Context.Builder context = slice.context().toBuilder();
    List<Peer> peers = slice.region().peers();
    List<Peer> followers =
        peers.stream().filter(peer -> peer.getId() != context.getPeer().getId()).toList();
    return switch (view) {
      case FOLLOWER_READ ->
          context
              .setReplicaRead(true)
              .setPeer(RandomChoices.oneOf(random, followers.isEmpty() ? peers : followers));
      case STALE_READ -> {
        // A TiKV leader serves it above its safe ts without raising max_ts, so a later one-phase or
        // async commit can land at or below the read's timestamp.
        boolean avoidsLeader = cluster.coverage.hasTikv() && !followers.isEmpty();
        yield context
            .setStaleRead(true)
            .setPeer(RandomChoices.oneOf(random, avoidsLeader ? followers : peers));
      }
      default -> context;
    };
  }

  private void readSlice(View view, View rpc, SliceReads reads) {
    List<String> keys = reads.slice().keys();
    if (keys.isEmpty()) {
      return;
    }
    long readTs = reads.slice().table().raw() ? world.timestamp() : reads.readTs();
    long fromMillis = world.wallMillis();
    Function<View, Observation> observationFor =
        observedView ->
            new Observation(
                observedView, readTs, world.timestamp(), fromMillis, world.wallMillis());
    if (rpc == View.CHECKSUM) {
      Checksum sum = reads.checksum();
      checker.reportChecksum(observationFor.apply(view), keys, sum);
      return;
    }
    long queriesBefore = cache.conditionalQueries();
    Map<String, String> rows =
        switch (rpc) {
          case GET -> reads.gets();
          case SCAN -> reads.scan();
          case QUERY -> reads.pagedQuery();
          default -> reads.cachedQuery(cache);
        };
    View observedView =
        cache.conditionalQueries() > queriesBefore
            ? rpc
            : view == View.CACHED_QUERY ? View.QUERY : view;
    checker.reportRows(observationFor.apply(observedView), keys, rows);
  }

  /**
   * Pushes or resolves the lock that blocked a read.
   *
   * @param readTs the read timestamp, or 0 if the reader must not push a transaction's commit ts
   * @param pushed receives the transactions that will commit after the snapshot
   */
  private void resolveConflict(KeyError error, long readTs, List<Long> pushed) {
    if (!error.hasLocked()) {
      require(error.equals(KeyError.getDefaultInstance()), "a read failed: " + error);
    } else if (readTs != 0 && cluster.pushMinCommitTs(error.getLocked(), readTs)) {
      pushed.add(error.getLocked().getLockVersion());
      world.probes.hit("lock pushed by a reader");
    } else {
      cluster.resolveLock(error.getLocked());
    }
  }

  private void queryRawKeys(View view, Table table, long readTs) {
    cluster.forEachRegion(
        table,
        world.now() + READ_NANOS,
        slice -> {
          SliceReads reads = new SliceReads(cluster, slice, slice.context(), readTs, random);
          if (slice.keys().isEmpty()) {
            return true;
          }
          try {
            var rows = view == View.QUERY ? reads.pagedQuery() : reads.cachedQuery(cache);
            throw new ClusterViolation("a query of raw keys has returned " + rows.size() + " rows");
          } catch (SliceReads.ReadFailure e) {
            boolean rejected = !e.error.getAbort().isEmpty();
            if (rejected) {
              checker.reportRawKeysRefusal(view, slice.keys());
            }
            return rejected;
          }
        });
  }

  /** Reads a table that has no concurrent writers. The cluster must be healthy. */
  Map<String, String> rows(Table table, long readTs) {
    Map<String, String> rows = new TreeMap<>();
    cluster.forEachRegion(
        table,
        slice -> {
          try {
            rows.putAll(new SliceReads(cluster, slice, slice.context(), readTs, random).scan());
            return true;
          } catch (SliceReads.ReadFailure e) {
            resolveConflict(e.error, 0, new ArrayList<>());
            return false;
          }
        });
    return rows;
  }
}
