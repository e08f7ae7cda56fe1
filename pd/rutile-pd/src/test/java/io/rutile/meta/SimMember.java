package io.rutile.meta;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.meta.peer.PeerAdmission;
import io.rutile.pd.member.MemberPublisher;
import io.rutile.pd.meta.LostReservations;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.tso.StoredWindow;
import io.rutile.pd.tso.TimestampOracle;
import io.rutile.pd.tso.TimestampWindow;
import io.rutile.pd.tso.TsoMetrics;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import io.rutile.raft.log.RaftInvariantException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * One member of a simulated group: the real store and oracle, on a disk that loses unsynced writes.
 * Its blocking calls step the simulation.
 */
final class SimMember {
  private static final long UPDATE_NANOS = 6_000_000L;
  private static final long SNAPSHOT_ENTRIES = 150;
  private static final long CLUSTER_ID = 7;

  final long id;
  final String peerUrl;
  final SimClock clock;
  private final MetaSim sim;
  private final Bootstrap bootstrap;
  private MemoryRaftLog log = new MemoryRaftLog();
  private MetaLoop loop;
  private RaftMetaStore store;
  private PeerAdmission admission;
  private MemberPublisher publisher;
  private Future<Void> publishing = CompletableFuture.completedFuture(null);
  private @Nullable TimestampOracle oracle;
  private long oracleTerm;
  private long nextUpdateNanos;
  private boolean up;
  private boolean gone;
  private boolean inLeaderCycle;
  private boolean forceNewClusterOnBoot;
  private boolean volumeWiped;
  private int boots;
  private long pausedUntilNanos;
  private long restartNanos;

  /** A clock that drifts, and whose wall time jumps. */
  static final class SimClock implements Clock {
    private final MetaSim sim;
    private final long ratePermille;
    private long wallOffsetMillis;

    SimClock(MetaSim sim, long ratePermille) {
      this.sim = sim;
      this.ratePermille = ratePermille;
    }

    void jumpWallMillis(long millis) {
      wallOffsetMillis += millis;
    }

    /** Sets the wall clock's offset from true time. */
    void setWallMillis(long offsetMillis) {
      wallOffsetMillis = offsetMillis;
    }

    @Override
    public long wallMillis() {
      return MetaSim.WALL_START_MILLIS + monotonicNanos() / 1_000_000 + wallOffsetMillis;
    }

    @Override
    public long monotonicNanos() {
      return sim.nanos() / 1000 * ratePermille;
    }
  }

  @SuppressWarnings("NullAway.Init") // boot() initializes the remaining fields.
  SimMember(MetaSim sim, MemberRecord record, Bootstrap bootstrap) {
    this.sim = sim;
    this.id = record.getId();
    this.peerUrl = record.getPeerUrls(0);
    this.bootstrap = bootstrap;
    this.clock = new SimClock(sim, sim.random.nextLong(970, 1031));
    try {
      Files.createDirectories(sim.directory(id));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    boot();
  }

  private void boot() {
    boots++;
    SimTransport transport = new SimTransport(sim, this);
    MetaStoreOptions options =
        new MetaStoreOptions(
            id,
            sim.directory(id),
            log,
            transport,
            clock,
            MetaSim.TICK_MILLIS,
            MetaSim.ELECTION_TICKS,
            SNAPSHOT_ENTRIES,
            sim.randoms.create("member-" + id + "-" + boots),
            nanos -> {},
            failure -> {});
    try {
      if (forceNewClusterOnBoot) {
        forceNewClusterOnBoot = false;
        ForceNewCluster.removeOtherMembers(options, new LostReservations(clock));
      }
      loop = new MetaLoop(options, bootstrap);
    } catch (MetaStoreException e) {
      gone = true;
      return;
    }
    store = new RaftMetaStore(loop);
    transport.identity.attachClusterId(this::clusterId);
    transport.identity.attachStore(store);
    admission = new PeerAdmission(store, transport.identity, transport.links, _ -> {});
    MemberRecord.Builder self = SimOperator.record(id, peerUrl).toBuilder().setName("pd" + id);
    publisher = new MemberPublisher(store, transport, self.addClientUrls("http://pd" + id).build());
    publishing = CompletableFuture.completedFuture(null);
    loop.begin();
    up = true;
  }

  private long clusterId() {
    byte[] stored = new MetaKv(store).get(MetaPaths.CLUSTER_ID);
    return stored == null ? 0 : MetaKv.number(stored);
  }

  PeerAdmission admission() {
    return admission;
  }

  Set<Long> voters() {
    return loop.voters();
  }

  long lastIndex() {
    return log.lastIndex(MetaLog.GROUP);
  }

  RaftMetaStore store() {
    return store;
  }

  @Nullable TimestampOracle oracle() {
    return oracle;
  }

  boolean isUp() {
    return up;
  }

  boolean isGone() {
    return gone;
  }

  /** Whether the member is up and not paused. */
  boolean isRunning() {
    return up && sim.nanos() >= pausedUntilNanos;
  }

  void kill(SplittableRandom random) {
    if (!up) {
      return;
    }
    up = false;
    oracle = null;
    loop.end();
    log = log.crash(random);
    restartNanos =
        sim.nanos() + random.nextLong(1, random.nextInt(4) == 0 ? 3_000 : 500) * 1_000_000L;
    sim.stats().kills++;
  }

  /** Crashes the member permanently. */
  void crashPermanently(SplittableRandom random) {
    kill(random);
    gone = true;
  }

  /**
   * Wipes the member's volume. An initial member restarts with its old flags. A member that joined
   * later stays down, because its name is already taken.
   */
  void loseVolume(SplittableRandom random) {
    kill(random);
    gone = !bootstrap.initialMember();
    volumeWiped = true;
    log = new MemoryRaftLog();
    try {
      Files.delete(sim.directory(id).resolve(MetaStoreOptions.SNAPSHOT_FILE));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Restarts a member that was presumed lost. */
  void restartLostMember() {
    gone = false;
    heal();
  }

  /** Crashes the member, and restarts it with force-new-cluster. */
  void forceNewCluster(SplittableRandom random) {
    kill(random);
    forceNewClusterOnBoot = true;
    heal();
  }

  void pause(long untilNanos) {
    if (isRunning()) {
      pausedUntilNanos = untilNanos;
      sim.stats().pauses++;
    }
  }

  void heal() {
    pausedUntilNanos = 0;
    restartNanos = 0;
  }

  void discard() {
    if (up) {
      loop.end();
    }
  }

  /** Runs each of the member's threads for one step. */
  void step() {
    if (gone) {
      return;
    }
    if (!up) {
      if (sim.nanos() >= restartNanos) {
        boot();
      }
      return;
    }
    if (!isRunning()) {
      return;
    }
    if (pausedUntilNanos != 0) {
      pausedUntilNanos = 0;
      // Request threads may run before the store's thread does.
      sim.requestTimestamps(this);
    }
    try {
      loop.runOnce();
    } catch (MetaStoreException e) {
      sim.stats().stoppedAfterWipe += volumeWiped && e.getMessage().contains("run before") ? 1 : 0;
      exit();
      return;
    } catch (RaftInvariantException violation) {
      if (!volumeWiped || sim.bug != MetaSim.Bug.WIPED_MEMBER_VOTES) {
        // An AssertionError cannot be mistaken for an expected error by a waiting caller.
        throw new AssertionError(violation.getMessage(), violation);
      }
      exit(); // A leader noticed the data loss, which is the harmless outcome of the injected bug.
      return;
    }
    if (publishing.isDone()) {
      publishing = publisher.publish().toCompletableFuture();
    }
    if (!inLeaderCycle && !sim.writesStopped() && sim.nanos() >= nextUpdateNanos) {
      nextUpdateNanos = sim.nanos() + UPDATE_NANOS;
      inLeaderCycle = true;
      runLeaderCycle();
      inLeaderCycle = false;
    }
  }

  private void exit() {
    up = false;
    gone = true;
    oracle = null;
    loop.end();
  }

  /** Mimics {@code LeaderCycle}. */
  private void runLeaderCycle() {
    Leadership leadership = store.leadership();
    long servingTerm = leadership.serving() ? leadership.term() : 0;
    if (oracle != null && oracleTerm != servingTerm) {
      oracle.stop();
      oracle = null;
    }
    try {
      if (oracle != null) {
        oracle.update();
      } else if (servingTerm != 0) {
        startOracle(servingTerm);
      }
    } catch (RutileException e) {
      sim.stats().rejections++;
    }
  }

  private void startOracle(long term) {
    RaftMetaStore currentStore = store;
    MetaKv kv = new MetaKv(withSteppingCalls(currentStore)).inTerm(term);
    kv.putIfAbsent(MetaPaths.CLUSTER_ID, MetaKv.number(CLUSTER_ID));
    TimestampOracle newOracle =
        new TimestampOracle(
            clock,
            withListener(new StoredWindow(kv, new MetaPaths(CLUSTER_ID).timestamp()), term),
            MetaSim.SAVE_MILLIS,
            leaseTerm -> sim.bug == MetaSim.Bug.NO_LEASES || currentStore.isLeaseValid(leaseTerm),
            new TsoMetrics(new MetricRegistry(), clock));
    newOracle.start(term);
    if (up && store == currentStore) {
      oracle = newOracle;
      oracleTerm = term;
    }
  }

  private TimestampWindow withListener(TimestampWindow window, long term) {
    return new TimestampWindow() {
      @Override
      public long load() {
        return window.load();
      }

      @Override
      public void save(long boundMillis) {
        window.save(boundMillis);
        sim.listener.onWindowSaved(id, term, boundMillis);
      }
    };
  }

  /** Wraps the store so that its asynchronous calls step the simulation until they complete. */
  private MetaStore withSteppingCalls(MetaStore delegate) {
    return (MetaStore)
        Proxy.newProxyInstance(
            MetaStore.class.getClassLoader(),
            new Class<?>[] {MetaStore.class},
            (proxy, method, arguments) -> {
              try {
                Object result = method.invoke(delegate, arguments);
                return result instanceof CompletionStage<?> stage ? sim.await(stage) : result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  /** Returns the full state, for comparison with other members at the same applied index. */
  MetaSnapshot stateSnapshot() {
    return loop.machine().snapshot(ConfState.getDefaultInstance());
  }

  @Override
  public String toString() {
    return "member %d (%s, boot %d, %s, %s, voter %b, members %s)"
        .formatted(
            id,
            up ? "up" : gone ? "gone" : "down",
            boots,
            store.leadership(),
            store.progress(),
            store.isVoter(id),
            store.members().stream().map(MemberRecord::getId).toList());
  }
}
