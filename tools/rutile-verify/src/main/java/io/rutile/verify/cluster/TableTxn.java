package io.rutile.verify.cluster;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusRequest;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.FlushResponse;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatResponse;
import io.rutile.proto.kvrpcpb.TxnStatus;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One transaction on a {@link Table}, using any commit protocol. It may write a key twice, and its
 * client may die during the commit. Used once, by one client.
 */
final class TableTxn {
  static final List<Change> PROTOCOLS =
      List.of(
          Change.TWO_PHASE_COMMIT,
          Change.ASYNC_COMMIT,
          Change.ONE_PHASE_COMMIT,
          Change.PESSIMISTIC,
          Change.SHARED_LOCK,
          Change.PIPELINED,
          Change.LARGE_TRANSACTION);

  private static final long TXN_NANOS = 15 * World.SECOND;
  private static final long MAX_PAUSE_NANOS = 1500 * World.MILLI;
  private static final long LOCK_TTL_MILLIS = 3_000;
  private static final int MAX_KEYS = 3;
  private static final int MAX_GENERATIONS = 3;
  private static final int REPEATS_KEY_ONE_IN = 6;

  final Table table;
  final long startTs;

  private final TableCluster cluster;
  private final World world;
  private final SplittableRandom random;
  private final Change protocol;
  private final TxnCalls calls;
  private final long untilNanos;
  private final boolean mostlyLong;

  /** The first key is the primary. */
  private final SequencedMap<String, Optional<String>> writes = new LinkedHashMap<>();

  /** Keys that the transaction locks in shared mode, and does not write. */
  private final Set<String> sharedLockKeys = new TreeSet<>();

  private @Nullable BankCommit commit;
  private long forUpdateTs;

  /**
   * @param keys the keys to choose from
   */
  TableTxn(
      TableCluster cluster,
      SplittableRandom random,
      Change protocol,
      Table table,
      List<String> keys,
      long startTs) {
    this.cluster = cluster;
    this.world = cluster.world();
    this.random = random;
    this.protocol = protocol;
    this.table = table;
    this.startTs = startTs;
    this.calls = new TxnCalls(world, Fiber.current());
    this.untilNanos = world.now() + TXN_NANOS;
    this.mostlyLong = random.nextBoolean();
    for (String key :
        protocol == Change.LARGE_TRANSACTION
            ? keys
            : RandomChoices.someOf(random, keys, MAX_KEYS)) {
      writes.put(key, randomValue(key));
    }
    if (protocol == Change.SHARED_LOCK) {
      sharedLockKeys.addAll(RandomChoices.someOf(random, keys, MAX_KEYS));
      sharedLockKeys.removeAll(writes.keySet());
    }
  }

  private Optional<String> randomValue(String key) {
    return Table.randomValue(random, key, random.nextInt(8) == 0 ? !mostlyLong : mostlyLong);
  }

  String primary() {
    return writes.firstEntry().getKey();
  }

  List<String> writtenKeys() {
    return List.copyOf(writes.keySet());
  }

  /**
   * Runs until the transaction is committed, and returns its commit ts. Otherwise throws {@link
   * TxnCalls.TimedOut}, {@link TxnCalls.TxnAborted} or {@link BankCommit.ClientCrash}.
   */
  long runToCommitPoint() {
    return switch (protocol) {
      case ASYNC_COMMIT -> committer(BankCommit.Kind.ASYNC).runToCommitPoint();
      case ONE_PHASE_COMMIT -> committer(BankCommit.Kind.ONE_PHASE).runToCommitPoint();
      case PESSIMISTIC -> {
        lockAll();
        yield committer(RandomChoices.oneOf(random, List.of(BankCommit.Kind.values())))
            .runToCommitPoint();
      }
      case SHARED_LOCK -> {
        lockAll();
        yield committer(BankCommit.Kind.TWO_PHASES).runToCommitPoint();
      }
      case PIPELINED -> {
        flushAll();
        yield committer(BankCommit.Kind.TWO_PHASES).commitPrimary();
      }
      case LARGE_TRANSACTION -> {
        BankCommit large = committer(BankCommit.Kind.TWO_PHASES);
        large.prewriteAll();
        for (int i = random.nextInt(3); i >= 0; i--) {
          keepAlive();
        }
        yield large.commitPrimary();
      }
      default -> committer(BankCommit.Kind.TWO_PHASES).runToCommitPoint();
    };
  }

  /** Prewrites all keys; fails as {@link #runToCommitPoint} does. */
  void prewrite() {
    committer(BankCommit.Kind.TWO_PHASES).prewriteAll();
  }

  void rollBack() {
    writes.keySet().forEach(key -> calls.rollBack(key, startTs, world.now() + TXN_NANOS));
  }

  /** Whether the transaction may be committed, now or later, although the commit failed. */
  boolean maybeCommitted() {
    return commit != null && commit.maybeCommitted();
  }

  void record(History history, long commitTs) {
    boolean fellBack =
        (protocol == Change.ASYNC_COMMIT || protocol == Change.ONE_PHASE_COMMIT)
            && Objects.requireNonNull(commit).hasFallenBack();
    Change change =
        fellBack
            ? Change.TWO_PHASE_COMMIT
            : protocol == Change.SHARED_LOCK ? Change.PESSIMISTIC : protocol;
    history.add(change, commitTs, commitTs, writes);
    sharedLockKeys.forEach(key -> history.addSharedLock(key, commitTs));
  }

  /** Commits the secondary keys, unless the client dies. */
  void commitRemainingKeys(long commitTs) {
    if (protocol == Change.PIPELINED) {
      broadcast(TxnStatus.newBuilder().setCommitTs(commitTs));
    }
    Objects.requireNonNull(commit).commitRemainingKeys(commitTs);
  }

  private BankCommit committer(BankCommit.Kind kind) {
    SequencedMap<String, Optional<String>> all = new LinkedHashMap<>(writes);
    sharedLockKeys.forEach(key -> all.put(key, Optional.empty()));
    var plan =
        new BankCommit.Plan(kind, startTs, all, untilNanos, protocol != Change.LARGE_TRANSACTION);
    commit = new BankCommit(world, Fiber.current(), random, plan, this::customizePrewrite);
    return commit;
  }

  private void customizePrewrite(PrewriteRequest.Builder request) {
    if (protocol == Change.LARGE_TRANSACTION) {
      // A min_commit_ts lets readers push the lock.
      request.setMinCommitTs(startTs + 1).setLockTtl(ttlMillis());
    } else if (forUpdateTs != 0) {
      request.setForUpdateTs(forUpdateTs).setLockTtl(ttlMillis());
      for (Mutation.Builder mutation : request.getMutationsBuilderList()) {
        request.addPessimisticActions(PrewriteRequest.PessimisticAction.DO_PESSIMISTIC_CHECK);
        if (sharedLockKeys.contains(Latin1.text(mutation.getKey()))) {
          mutation.setOp(Op.SharedLock);
        }
      }
    } else if (random.nextInt(REPEATS_KEY_ONE_IN) == 0 && !cluster.coverage.hasTikv()) {
      // Repeat a key, but only without TiKV stores: TiKV's CDC and resolved ts panic on such a
      // prewrite.
      String key = Latin1.text(request.getMutations(0).getKey());
      request.addMutations(0, mutation(key, randomValue(key)));
      world.probes.hit("key repeated in a prewrite");
    }
  }

  private long ttlMillis() {
    return TimeStamp.physicalMillis(world.timestamp())
        - TimeStamp.physicalMillis(startTs)
        + LOCK_TTL_MILLIS;
  }

  private static Mutation mutation(String key, Optional<String> value) {
    return Mutation.newBuilder()
        .setOp(value.isEmpty() ? Op.Del : Op.Put)
        .setKey(Latin1.toByteString(key))
        .setValue(Latin1.toByteString(value.orElse("")))
        .build();
  }

  private void lockAll() {
    writes.keySet().forEach(key -> lock(key, Op.PessimisticLock));
    sharedLockKeys.forEach(key -> lock(key, Op.SharedPessimisticLock));
  }

  private void lock(String key, Op op) {
    while (true) {
      forUpdateTs = world.timestamp();
      PessimisticLockRequest.Builder request =
          PessimisticLockRequest.newBuilder()
              .addMutations(Mutation.newBuilder().setOp(op).setKey(Latin1.toByteString(key)))
              .setPrimaryLock(Latin1.toByteString(primary()))
              .setStartVersion(startTs)
              .setForUpdateTs(forUpdateTs)
              .setLockTtl(ttlMillis())
              .setWaitTimeout(random.nextBoolean() ? -1 : 0);
      PessimisticLockResponse response =
          calls.call(
              key,
              untilNanos,
              (txn, context) -> txn.pessimisticLock(request.setContext(context).build()),
              r -> r.hasRegionError() ? r.getRegionError() : null);
      if (response.getErrorsCount() == 0) {
        return;
      }
      if (!response.getErrors(0).hasConflict() || world.now() >= untilNanos) {
        calls.resolveConflict(response.getErrors(0), untilNanos);
      }
    }
  }

  /**
   * Flushes all keys in several generations. Later generations overwrite some keys of earlier ones.
   */
  private void flushAll() {
    List<String> keys = writtenKeys();
    int generations = random.nextInt(2, MAX_GENERATIONS + 1);
    keys.forEach(key -> flush(key, 1));
    for (int generation = 2; generation <= generations; generation++) {
      keepAlive();
      for (String key : RandomChoices.someOf(random, keys, MAX_KEYS)) {
        // TiKV logs every value of a key, and a restore refuses a log that has two.
        if (cluster.coverage != Coverage.STREAMS) {
          writes.put(key, randomValue(key));
        }
        flush(key, generation);
        world.probes.hit("key flushed again");
      }
    }
  }

  private void flush(String key, int generation) {
    FlushRequest.Builder request =
        FlushRequest.newBuilder()
            .addMutations(mutation(key, Objects.requireNonNull(writes.get(key))))
            .setPrimaryKey(Latin1.toByteString(primary()))
            .setStartTs(startTs)
            .setMinCommitTs(startTs + 1)
            .setGeneration(generation)
            .setLockTtl(ttlMillis());
    while (true) {
      FlushResponse response =
          calls.call(
              key,
              untilNanos,
              (txn, context) -> txn.flush(request.setContext(context).build()),
              r -> r.hasRegionError() ? r.getRegionError() : null);
      if (response.getErrorsCount() == 0) {
        return;
      }
      calls.resolveConflict(response.getErrors(0), untilNanos);
    }
  }

  /**
   * Sends a heartbeat. A pipelined transaction also raises its min commit ts, which lets the
   * resolved ts advance.
   */
  private void keepAlive() {
    long minCommitTs = protocol == Change.PIPELINED ? world.timestamp() : 0;
    TxnHeartBeatRequest.Builder request =
        TxnHeartBeatRequest.newBuilder()
            .setPrimaryLock(Latin1.toByteString(primary()))
            .setStartVersion(startTs)
            .setMinCommitTs(minCommitTs)
            .setAdviseLockTtl(ttlMillis());
    TxnHeartBeatResponse response =
        calls.call(
            primary(),
            untilNanos,
            (txn, context) -> txn.txnHeartBeat(request.setContext(context).build()),
            r -> r.hasRegionError() ? r.getRegionError() : null);
    if (response.hasError()) {
      throw new TxnCalls.TxnAborted(response.getError().toString());
    }
    if (protocol == Change.PIPELINED) {
      broadcast(TxnStatus.newBuilder().setMinCommitTs(minCommitTs));
    }
    Fiber.current().sleep(random.nextLong(MAX_PAUSE_NANOS));
  }

  private void broadcast(TxnStatus.Builder status) {
    BroadcastTxnStatusRequest request =
        BroadcastTxnStatusRequest.newBuilder().addTxnStatus(status.setStartTs(startTs)).build();
    cluster.broadcast(request);
  }
}
