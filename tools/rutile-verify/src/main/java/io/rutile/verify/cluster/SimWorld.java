package io.rutile.verify.cluster;

import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.store.testing.SimCluster;
import io.rutile.txn.request.RequestScope;
import io.rutile.txn.storage.TxnStorage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster and its clients. It advances time, and routes client calls to the leaders
 * that PD reports. A call may find its store down, be lost, or lose its response. Some calls
 * deliberately go to another peer, or use stale region metadata, which exposes what a deposed
 * leader would return.
 */
final class SimWorld {
  static final long MILLI = 1_000_000L;
  static final long SECOND = 1_000 * MILLI;

  /** The timeout of one attempt. */
  private static final long ATTEMPT_NANOS = 4 * SECOND;

  /** A longer timeout, which outlasts a leader's isolation. */
  private static final long LONG_ATTEMPT_NANOS = 40 * SECOND;

  /** One in this many attempts uses the longer timeout. */
  private static final int LONG_ATTEMPT_ONE_IN = 4;

  /** One in this many reads, or writes, goes to a random peer. */
  private static final int MISROUTED_READ_ONE_IN = 3;

  private static final int MISROUTED_WRITE_ONE_IN = 20;

  /** One in this many attempts uses stale region metadata. */
  private static final int OUTDATED_ONE_IN = 8;

  private static final int REMEMBERED = 32;

  private static final long MAX_DELAY_NANOS = 5 * MILLI;

  /**
   * The outcome of a call.
   *
   * @param answer the response, or null if there was none
   * @param mayHaveHappened whether a call without a response may have taken effect, now or later
   */
  record Outcome<A>(@Nullable A answer, boolean mayHaveHappened) {}

  final SimCluster cluster;
  final SimPlacement placement;
  final Probes probes;

  /** The threads of all clients, on true time. */
  final Fibers clients;

  /** Clients that {@link #runToEnd} does not wait for. */
  private final Fibers daemons;

  private final SimUpper[] uppers;
  private final SplittableRandom random;
  private final double lostCalls;
  private final ArrayDeque<RegionInfo> remembered = new ArrayDeque<>();
  private Runnable onStep = () -> {};

  SimWorld(
      SimCluster cluster,
      SimPlacement placement,
      SimUpper[] uppers,
      SplittableRandom random,
      double lostCalls,
      Probes probes) {
    this.cluster = cluster;
    this.placement = placement;
    this.uppers = uppers;
    this.random = random;
    this.lostCalls = lostCalls;
    this.probes = probes;
    this.clients = new Fibers("client", cluster.clock());
    this.daemons = new Fibers("daemon", cluster.clock());
  }

  long now() {
    return cluster.clock().monotonicNanos();
  }

  long wallMillis() {
    return cluster.clock().wallMillis();
  }

  /** Called after every step of the simulation. */
  void onStep(Runnable check) {
    onStep = check;
  }

  void start(String name, Fiber.Body body) {
    clients.start(name, body);
  }

  void startDaemon(String name, Fiber.Body body) {
    daemons.start(name, body);
  }

  /** Runs until {@code untilNanos}. */
  void run(long untilNanos) {
    while (now() < untilNanos) {
      stepOnce(untilNanos);
    }
  }

  /** Runs until every client has finished. Returns false on a timeout. */
  boolean runToEnd(long untilNanos) {
    while (now() < untilNanos && !clients.isEmpty()) {
      stepOnce(untilNanos);
    }
    return clients.isEmpty();
  }

  private void stepOnce(long latestNanos) {
    boolean ran = clients.turn();
    ran |= daemons.turn();
    long wake = Math.min(clients.nextTurnNanos(), daemons.nextTurnNanos());
    cluster.step(ran ? now() : Math.min(latestNanos, wake));
    onStep.run();
  }

  /** Unwinds every fiber, of clients and of stores. */
  void abandon() {
    clients.abandon();
    daemons.abandon();
    Arrays.stream(uppers).forEach(SimUpper::abandon);
  }

  /** Returns true with a probability of one in {@code oneIn}. */
  boolean chance(int oneIn) {
    return random.nextInt(oneIn) == 0;
  }

  /**
   * Calls the leader of a key's region until it gets a response without a region error, or until
   * the deadline. A call that may have taken effect is retried only if {@code repeatable}.
   *
   * @param key the key in the encoding of region bounds
   */
  <A> Outcome<A> call(
      Fiber self,
      byte[] key,
      long untilNanos,
      boolean repeatable,
      BiFunction<TxnStorage, Context, CompletionStage<A>> request,
      Function<A, @Nullable Error> regionError) {
    boolean mayHave = false;
    while (now() < untilNanos) {
      Outcome<A> outcome = attempt(self, key, repeatable, request, regionError);
      if (outcome.answer() != null) {
        return new Outcome<>(outcome.answer(), mayHave);
      }
      mayHave |= outcome.mayHaveHappened();
      if (mayHave && !repeatable) {
        break;
      }
      self.sleep(20 * MILLI + random.nextLong(400 * MILLI));
    }
    return new Outcome<>(null, mayHave);
  }

  /** Makes one attempt. On failure, backs off and returns null. */
  <A> @Nullable A callOnce(
      Fiber self,
      byte[] key,
      BiFunction<TxnStorage, Context, CompletionStage<A>> request,
      Function<A, @Nullable Error> regionError) {
    A answer = attempt(self, key, true, request, regionError).answer();
    if (answer == null) {
      self.sleep(20 * MILLI + random.nextLong(400 * MILLI));
    }
    return answer;
  }

  private <A> Outcome<A> attempt(
      Fiber self,
      byte[] key,
      boolean repeatable,
      BiFunction<TxnStorage, Context, CompletionStage<A>> request,
      Function<A, @Nullable Error> regionError) {
    RegionInfo where = locate(key);
    Peer leader = where == null ? null : where.leader();
    if (where == null || leader == null || random.nextDouble() < lostCalls) {
      return new Outcome<>(null, false);
    }
    Peer asked = choosePeer(where, leader, repeatable);
    int store = cluster.indexOf(asked.getStoreId());
    self.sleep(random.nextLong(MAX_DELAY_NANOS));
    if (!cluster.isUp(store)) {
      return new Outcome<>(null, false);
    }
    int incarnation = cluster.starts(store);
    Context context = context(where, asked, key);
    List<CompletionStage<A>> submitted = new ArrayList<>(1);
    RequestScope.run(
        () -> false,
        () -> false,
        uppers[store].eventLoop(),
        () -> submitted.add(request.apply(uppers[store].storage(), context)));
    CompletableFuture<A> answer = submitted.getFirst().toCompletableFuture();
    self.awaitAtMost(
        () -> answer.isDone() || !cluster.isUp(store) || cluster.starts(store) != incarnation,
        random.nextInt(LONG_ATTEMPT_ONE_IN) == 0 ? LONG_ATTEMPT_NANOS : ATTEMPT_NANOS);
    if (!answer.isDone() || random.nextDouble() < lostCalls) {
      return new Outcome<>(null, true);
    }
    A done = answer.join();
    Error error = regionError.apply(done);
    if (error == null) {
      return new Outcome<>(done, false);
    }
    probes.hit(errorName(error));
    return new Outcome<>(null, error.hasUndeterminedResult());
  }

  /** A request's context. In API V2, only the keys of keyspaces are sent with that version. */
  Context context(RegionInfo region, Peer peer, byte[] key) {
    boolean inKeyspace = uppers[0].api() == APIVersion.V2 && (key[0] == 'x' || key[0] == 'r');
    return Context.newBuilder()
        .setRegionId(region.id())
        .setRegionEpoch(region.epoch())
        .setPeer(peer)
        .setApiVersion(inKeyspace ? APIVersion.V2 : APIVersion.V1)
        .build();
  }

  /** The key's region, from PD or from a stale cache; null if unknown. */
  private @Nullable RegionInfo locate(byte[] key) {
    RegionInfo now = placement.locate(key);
    if (now != null && now != remembered.peekLast()) {
      remembered.add(now);
      if (remembered.size() > REMEMBERED) {
        remembered.remove();
      }
    }
    if (random.nextInt(OUTDATED_ONE_IN) != 0) {
      return now;
    }
    for (RegionInfo before : remembered) {
      if (before.contains(key)) {
        return before;
      }
    }
    return now;
  }

  private Peer choosePeer(RegionInfo where, Peer leader, boolean repeatable) {
    if (random.nextInt(repeatable ? MISROUTED_READ_ONE_IN : MISROUTED_WRITE_ONE_IN) != 0) {
      return leader;
    }
    List<Peer> peers = where.peers();
    return peers.get(random.nextInt(peers.size()));
  }

  private static String errorName(Error error) {
    if (error.hasNotLeader()) {
      return "not leader";
    }
    if (error.hasEpochNotMatch()) {
      return "epoch not match";
    }
    if (error.hasDiskFull()) {
      return "disk full";
    }
    if (error.hasUndeterminedResult()) {
      return "undetermined result";
    }
    return "other region error";
  }
}
