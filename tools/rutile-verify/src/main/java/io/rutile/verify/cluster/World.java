package io.rutile.verify.cluster;

import io.rutile.base.clock.Clock;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.txn.storage.TxnKv;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The environment in which a cluster's clients run: it schedules their {@link Fiber}s, and gives
 * them access to time and PD. A fiber yields while it calls a store, but not while it asks for a
 * timestamp or a region.
 */
abstract class World {
  static final long MILLI = 1_000_000L;
  static final long SECOND = 1_000 * MILLI;

  final Probes probes;

  /** The fibers of all clients. Their clock has no drift. */
  final Fibers clients;

  final SplittableRandom random;

  /** Clients that {@link #runToEnd} does not wait for. */
  private final Fibers daemons;

  private final Clock clock;

  World(Clock clock, SplittableRandom random, Probes probes) {
    this.clock = clock;
    this.random = random;
    this.probes = probes;
    this.clients = new Fibers("client", clock);
    this.daemons = new Fibers("daemon", clock);
  }

  abstract APIVersion api();

  abstract long timestamp();

  /**
   * Returns a timestamp above every finished commit. The next one is not enough: async commit and
   * 1PC may have chosen it as their commit ts.
   */
  long timestampAfterCommits() {
    timestamp();
    return timestamp();
  }

  /** Returns the region of a key according to PD, or null if PD knows no leader for it. */
  abstract @Nullable RegionInfo locate(byte[] key);

  /**
   * Sends one request to a key's region. On a failure or a region error, backs off and returns
   * null.
   *
   * @param key the key in the encoding of region bounds
   */
  abstract <R> @Nullable R callTxnOnce(
      Fiber self,
      byte[] key,
      BiFunction<TxnKv, Context, CompletionStage<R>> request,
      Function<R, @Nullable Error> regionError);

  /** Lets time pass until a fiber may be able to run, but not beyond {@code untilNanos}. */
  abstract void advance(long untilNanos);

  long now() {
    return clock.monotonicNanos();
  }

  long wallMillis() {
    return clock.wallMillis();
  }

  void start(String name, Fiber.Body body) {
    clients.start(name, body);
  }

  void startDaemon(String name, Fiber.Body body) {
    daemons.start(name, body);
  }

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

  /** Returns true with a probability of one in {@code oneIn}. */
  boolean chance(int oneIn) {
    return random.nextInt(oneIn) == 0;
  }

  /**
   * Builds a request context. In an API V2 cluster, only requests for keys within a keyspace are
   * marked as V2.
   */
  Context context(RegionInfo region, Peer peer, byte[] key) {
    boolean inKeyspace = api() == APIVersion.V2 && (key[0] == 'x' || key[0] == 'r');
    return Context.newBuilder()
        .setRegionId(region.id())
        .setRegionEpoch(region.epoch())
        .setPeer(peer)
        .setApiVersion(inKeyspace ? APIVersion.V2 : APIVersion.V1)
        .build();
  }

  private void stepOnce(long latestNanos) {
    boolean ran = clients.runOnce();
    ran |= daemons.runOnce();
    long nextRunNanos = Math.min(clients.nextRunNanos(), daemons.nextRunNanos());
    advance(ran ? now() : Math.min(latestNanos, nextRunNanos));
  }

  void backOff(Fiber self) {
    self.sleep(20 * MILLI + random.nextLong(400 * MILLI));
  }

  /** Unwinds every fiber. */
  void abandon() {
    clients.abandon();
    daemons.abandon();
  }
}
