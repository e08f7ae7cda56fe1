package io.rutile.pd.member;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.meta.HistoryCompactor;
import io.rutile.meta.Leadership;
import io.rutile.meta.MetaKv;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.LeaderThreads;
import io.rutile.pd.cluster.LocalRecords;
import io.rutile.pd.cluster.Surroundings;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.restore.CopyMerge;
import io.rutile.pd.restore.LeaderRecords;
import io.rutile.pd.restore.StoreCopies;
import io.rutile.pd.tso.ServingLease;
import io.rutile.pd.tso.StoredWindow;
import io.rutile.pd.tso.TimestampOracle;
import io.rutile.pd.tso.TsoMetrics;
import io.rutile.proto.metapb.Store;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the leadership of the replicated store: begins a {@link LeaderSession} when this member
 * serves in a new term, ends it when it no longer does. Timestamps come first: they are given while
 * the session is still loading its regions, and whatever that takes. Only the first leader after a
 * start of all members waits, until it has asked the stores whether its data is an old copy.
 *
 * <p>One thread begins and ends, so that never overlaps; one keeps the oracle on time and one does
 * periodic work. {@link #session} and {@link #timestamps} are for any thread.
 */
public final class LeaderCycle implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderCycle.class);

  /** When the beginning of a leadership failed, until it is tried again. */
  private static final long RETRY_MILLIS = 50;

  /** The attempts in a row that count as {@linkplain #isLoading loading}. */
  private static final int PATIENT_LOADS = 3;

  /** Periodic work of the leader. */
  private static final long HOUSEKEEPING_NANOS = 1_000_000_000L;

  /** How often a leader looks whether another member is preferred. */
  private static final long PRIORITY_CHECK_NANOS = 5_000_000_000L;

  private final Clock clock;
  private final MetaKv meta;
  private final ServingLease lease;
  private final PdConfig config;
  private final LocalRecords records;
  private final RandomGenerator random;
  private final Origins origins;
  private final LinkedBlockingQueue<Leadership> changes = new LinkedBlockingQueue<>();
  private final Thread thread;
  private final Thread timekeeper;
  private final Thread housekeeper;
  private volatile boolean loading;
  private volatile boolean running = true;
  private volatile @Nullable LeaderSession session;
  private volatile long clusterId;
  private volatile @Nullable Timestamps timestamps;
  private long wantedTerm;
  private long loadAttempts;

  /** The oracle of this term, also before it serves. */
  private @Nullable Timestamps started;

  /** Whether this process has yet to see a leader, so that its data may be an old copy. */
  private boolean coldStart = true;

  /**
   * Where a leader's data comes from, besides the replicated store.
   *
   * @param founding fills a store that knows no cluster yet, or leaves it empty
   * @param stores asked by the first leader after a start of all members, before it serves
   */
  public record Origins(long memberId, Consumer<MetaKv> founding, StoreCopies stores) {}

  /** The oracle of a leader, before and while there is a session. One for each term. */
  public record Timestamps(long term, long clusterId, TimestampOracle oracle) {}

  /**
   * @param lease whether this member surely leads in a term
   * @param random source of the cluster id and of what scheduling draws; used by one thread at a
   *     time
   */
  public LeaderCycle(
      Clock clock,
      MetaKv meta,
      ServingLease lease,
      PdConfig config,
      LocalRecords records,
      Origins origins,
      RandomGenerator random) {
    this.clock = clock;
    this.meta = meta;
    this.lease = lease;
    this.config = config;
    this.records = records;
    this.origins = origins;
    this.random = random;
    this.thread = Thread.ofVirtual().name("pd-leader").unstarted(this::run);
    this.timekeeper = Thread.ofPlatform().daemon().name("pd-tso").unstarted(this::keepTime);
    this.housekeeper = Thread.ofVirtual().name("pd-housekeeping").unstarted(this::housekeep);
  }

  public void start() {
    thread.start();
    timekeeper.start();
    housekeeper.start();
    meta.store().onLeadershipChange(changes::add);
  }

  /** The present session, null while this member does not serve as leader. */
  public @Nullable LeaderSession session() {
    LeaderSession now = session;
    return now != null && lease.isValid(now.term()) ? now : null;
  }

  /**
   * Whether this member has been elected, and is loading the cluster's state. False once that keeps
   * failing.
   */
  public boolean isLoading() {
    return loading;
  }

  /** The oracle that serves, null while this member does not lead for certain. */
  public @Nullable Timestamps timestamps() {
    Timestamps now = timestamps;
    return now != null && lease.isValid(now.term) ? now : null;
  }

  /** What happens to timestamps, whoever leads. */
  public TsoMetrics tsoMetrics() {
    return records.timestamps();
  }

  /** The cluster id, 0 while none is known here. */
  public long clusterId() {
    long known = clusterId;
    if (known == 0) {
      byte[] stored = meta.get(MetaPaths.CLUSTER_ID);
      known = stored == null ? 0 : MetaKv.number(stored);
      clusterId = known;
    }
    return known;
  }

  private void run() {
    try {
      while (running) {
        Leadership change = changes.poll(RETRY_MILLIS, TimeUnit.MILLISECONDS);
        if (change != null) {
          follow(change);
        }
        if (wantedTerm != 0 && session == null) {
          guarded("failed to start serving as PD leader", () -> begin(wantedTerm));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      end();
    }
  }

  private void keepTime() {
    Semaphore never = new Semaphore(0);
    long pauseMillis = config.tsoUpdatePhysicalInterval().toMillis();
    try {
      while (running && !never.tryAcquire(pauseMillis, TimeUnit.MILLISECONDS)) {
        Timestamps now = timestamps;
        if (now != null) {
          guarded("failed to update the TSO window", now.oracle::update);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** What is expected to fail is tried again; after anything else another member should lead. */
  private void guarded(String failed, Runnable step) {
    try {
      step.run();
    } catch (RutileException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log(failed);
    } catch (RuntimeException e) {
      LOG.error("{}; resigning PD leadership", failed, e);
      meta.store().transferLeadership(0);
    }
  }

  private void follow(Leadership change) {
    wantedTerm = change.serving() ? change.term() : 0;
    if (!change.serving() && change.leaderId() != 0) {
      coldStart &= change.leaderId() == origins.memberId;
      LOG.atInfo()
          .addKeyValue("leader_id", Long.toUnsignedString(change.leaderId()))
          .addKeyValue("term", change.term())
          .log("PD leader changed");
    }
    Timestamps now = started;
    if (now == null || now.term != wantedTerm) {
      end();
    }
  }

  private void begin(long term) {
    MetaKv own = meta.inTerm(term);
    long id = establishClusterId(own.exempt());
    Timestamps serving = started;
    if (serving == null) {
      serving = new Timestamps(term, id, startOracle(own, id, term));
      started = serving;
      if (!coldStart) {
        serve(serving);
      }
    }
    loading = ++loadAttempts <= PATIENT_LOADS;
    try {
      load(term, id, own, serving);
    } finally {
      loading = false;
    }
  }

  private void load(long term, long id, MetaKv own, Timestamps serving) {
    Surroundings surroundings = new Surroundings(clock, records, random, LeaderThreads.OWN);
    LeaderSession loaded = new LeaderSession(surroundings, term, id, own, serving.oracle, config);
    if (coldStart) {
      catchUpWithStores(loaded);
      serving.oracle.update();
      coldStart = false;
      serve(serving);
    }
    session = loaded;
    loadAttempts = 0;
    LOG.atInfo()
        .addKeyValue("term", term)
        .addKeyValue("cluster_id", Long.toUnsignedString(id))
        .log("PD leader is ready to serve");
  }

  private TimestampOracle startOracle(MetaKv own, long id, long term) {
    StoredWindow window = new StoredWindow(own, new MetaPaths(id).timestamp());
    LeaderRecords.begin(own, window, random.nextLong());
    TimestampOracle oracle =
        new TimestampOracle(
            clock, window, config.tsoSaveInterval().toMillis(), lease, records.timestamps());
    oracle.start(term);
    return oracle;
  }

  private void serve(Timestamps ready) {
    timestamps = ready;
    LOG.atInfo().addKeyValue("term", ready.term).log("TSO allocator is ready to serve");
  }

  private void catchUpWithStores(LeaderSession loaded) {
    try {
      CopyMerge merge = new CopyMerge(loaded);
      merge.drainInbox();
      if (loaded.isBootstrapped()) {
        List<Store> stores =
            loaded.cluster().image().storeList().stream().map(StoreInfo::meta).toList();
        origins.stores.ask(StoreCopies.addresses(stores)).copies().forEach(merge::merge);
      }
    } catch (RuntimeException e) {
      loaded.close();
      throw e;
    }
  }

  private long establishClusterId(MetaKv own) {
    if (clusterId() == 0) {
      origins.founding.accept(own);
    }
    long known = clusterId();
    if (known != 0) {
      return known;
    }
    long fresh = (clock.wallMillis() / 1000 << 32) | (random.nextInt() & 0xFFFFFFFFL);
    own.putIfAbsent(MetaPaths.CLUSTER_ID, MetaKv.number(fresh));
    return clusterId();
  }

  private void end() {
    Timestamps stopping = started;
    started = null;
    timestamps = null;
    if (stopping != null) {
      stopping.oracle.stop();
    }
    LeaderSession ending = session;
    session = null;
    if (ending != null) {
      ending.close();
      LOG.atInfo().addKeyValue("term", ending.term()).log("PD leader stepped down");
    }
  }

  private void housekeep() {
    Semaphore never = new Semaphore(0);
    LeaderSession last = null;
    HistoryCompactor history = new HistoryCompactor(clock, meta.store());
    long nextPriorityCheck = clock.monotonicNanos();
    try {
      while (running && !never.tryAcquire(HOUSEKEEPING_NANOS, TimeUnit.NANOSECONDS)) {
        LeaderSession now = session();
        if (now == null) {
          continue;
        }
        if (now != last) {
          last = now;
          history = new HistoryCompactor(clock, meta.store());
          nextPriorityCheck = clock.monotonicNanos() + PRIORITY_CHECK_NANOS;
        }
        boolean checkPriority = clock.monotonicNanos() - nextPriorityCheck >= 0;
        if (checkPriority) {
          nextPriorityCheck += PRIORITY_CHECK_NANOS;
        }
        keepHouse(now, history, checkPriority);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void keepHouse(LeaderSession now, HistoryCompactor history, boolean checkPriority) {
    try {
      new CopyMerge(now).drainInbox();
      LeaderRecords.publishSkew(now.meta(), now.oracle().skewMillis());
      now.housekeep();
      history.run();
      if (checkPriority) {
        LeaderPriorities.check(meta, now.clusterId());
      }
    } catch (RutileException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("PD background job failed; retrying");
    } catch (RuntimeException e) {
      LOG.error("unexpected error in a PD background job", e);
    }
  }

  @Override
  public void close() {
    running = false;
    housekeeper.interrupt();
    timekeeper.interrupt();
    thread.interrupt();
    try {
      housekeeper.join();
      timekeeper.join();
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
