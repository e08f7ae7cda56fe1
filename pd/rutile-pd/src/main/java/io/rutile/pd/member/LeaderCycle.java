package io.rutile.pd.member;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.meta.HistoryCompactor;
import io.rutile.meta.Leadership;
import io.rutile.meta.MetaKv;
import io.rutile.pd.cluster.LeaderEnvironment;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.LeaderThreads;
import io.rutile.pd.cluster.LocalRecords;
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
 * Follows the leadership of the replicated store: starts a {@link LeaderSession} when this member
 * becomes leader, and closes it when the member steps down. The TSO starts first, and serves while
 * the session is still loading regions. The exception is the first leader after all members
 * restart: its data may have been restored from an old copy, so it catches up from the stores'
 * copies of the metadata before it serves.
 *
 * <p>One thread starts and closes sessions, so that they never overlap. A second updates the TSO,
 * and a third does periodic work. {@link #session} and {@link #timestamps} are thread-safe.
 */
public final class LeaderCycle implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderCycle.class);

  /** The delay before retrying a failed session start. */
  private static final long RETRY_MILLIS = 50;

  /** After this many consecutive attempts to start a session, {@link #isLoading} stays false. */
  private static final int MAX_LOAD_ATTEMPTS = 3;

  private static final long HOUSEKEEPING_NANOS = 1_000_000_000L;

  /** How often the leader checks for a member with a higher leader priority. */
  private static final long PRIORITY_CHECK_NANOS = 5_000_000_000L;

  private final Clock clock;
  private final MetaKv meta;
  private final ServingLease lease;
  private final PdConfig config;
  private final LocalRecords records;
  private final RandomGenerator random;
  private final DataSources dataSources;
  private final LinkedBlockingQueue<Leadership> changes = new LinkedBlockingQueue<>();
  private final Thread thread;
  private final Thread tsoUpdater;
  private final Thread housekeeper;
  private volatile boolean loading;
  private volatile boolean running = true;
  private volatile @Nullable LeaderSession session;
  private volatile long clusterId;
  private volatile @Nullable Timestamps timestamps;
  private long targetTerm;
  private long loadAttempts;

  /** This term's oracle, set even before it serves. */
  private @Nullable Timestamps termTimestamps;

  /**
   * True until this process has seen another leader or has served as one. Until then, its data may
   * be from an old copy.
   */
  private boolean coldStart = true;

  /**
   * The sources of a leader's data, besides the replicated store.
   *
   * @param initialImport imports the initial data, if any, into a replicated store that has no
   *     cluster ID
   * @param stores fetches the stores' copies of PD's metadata, which the first leader after a full
   *     restart merges before it serves
   */
  public record DataSources(long memberId, Consumer<MetaKv> initialImport, StoreCopies stores) {}

  /** The TSO of one leader term, which is available before the session is. */
  public record Timestamps(long term, long clusterId, TimestampOracle oracle) {}

  /**
   * @param lease whether this member holds the leader lease in a term
   * @param random the source of randomness for the cluster ID and for scheduling; used by one
   *     thread at a time
   */
  public LeaderCycle(
      Clock clock,
      MetaKv meta,
      ServingLease lease,
      PdConfig config,
      LocalRecords records,
      DataSources dataSources,
      RandomGenerator random) {
    this.clock = clock;
    this.meta = meta;
    this.lease = lease;
    this.config = config;
    this.records = records;
    this.dataSources = dataSources;
    this.random = random;
    this.thread = Thread.ofVirtual().name("pd-leader").unstarted(this::run);
    this.tsoUpdater = Thread.ofPlatform().daemon().name("pd-tso").unstarted(this::updateTsoLoop);
    this.housekeeper = Thread.ofVirtual().name("pd-housekeeping").unstarted(this::housekeepingLoop);
  }

  public void start() {
    thread.start();
    tsoUpdater.start();
    housekeeper.start();
    meta.store().onLeadershipChange(changes::add);
  }

  /** The current session, or null unless this member is serving as leader. */
  public @Nullable LeaderSession session() {
    LeaderSession current = session;
    return current != null && lease.isValid(current.term()) ? current : null;
  }

  /**
   * Whether this member has been elected and is loading the cluster's state. False if loading has
   * failed repeatedly.
   */
  public boolean isLoading() {
    return loading;
  }

  /** The serving oracle, or null unless this member holds the leader lease. */
  public @Nullable Timestamps timestamps() {
    Timestamps current = timestamps;
    return current != null && lease.isValid(current.term) ? current : null;
  }

  public TsoMetrics tsoMetrics() {
    return records.timestamps();
  }

  /** The cluster ID, or 0 if this member does not have it yet. */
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
          onLeadershipChange(change);
        }
        if (targetTerm != 0 && session == null) {
          runGuarded("failed to start serving as PD leader", () -> startSession(targetTerm));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      endSession();
    }
  }

  private void updateTsoLoop() {
    Semaphore sleeper = new Semaphore(0);
    long pauseMillis = config.tsoUpdatePhysicalInterval().toMillis();
    try {
      while (running && !sleeper.tryAcquire(pauseMillis, TimeUnit.MILLISECONDS)) {
        Timestamps current = timestamps;
        if (current != null) {
          runGuarded("failed to update the TSO window", current.oracle::update);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Runs a step and logs its failure. Expected failures are retried later; after any other failure,
   * this member resigns.
   */
  private void runGuarded(String failureMessage, Runnable step) {
    try {
      step.run();
    } catch (RutileException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log(failureMessage);
    } catch (RuntimeException e) {
      LOG.error("{}; resigning PD leadership", failureMessage, e);
      meta.store().transferLeadership(0);
    }
  }

  private void onLeadershipChange(Leadership change) {
    targetTerm = change.serving() ? change.term() : 0;
    if (!change.serving() && change.leaderId() != 0) {
      coldStart &= change.leaderId() == dataSources.memberId;
      LOG.atInfo()
          .addKeyValue("leader_id", Long.toUnsignedString(change.leaderId()))
          .addKeyValue("term", change.term())
          .log("PD leader changed");
    }
    Timestamps current = termTimestamps;
    if (current == null || current.term != targetTerm) {
      endSession();
    }
  }

  private void startSession(long term) {
    MetaKv termMeta = meta.inTerm(term);
    long id = establishClusterId(termMeta.exempt());
    Timestamps serving = termTimestamps;
    if (serving == null) {
      serving = new Timestamps(term, id, startOracle(termMeta, id, term));
      termTimestamps = serving;
      if (!coldStart) {
        serve(serving);
      }
    }
    loading = ++loadAttempts <= MAX_LOAD_ATTEMPTS;
    try {
      load(term, id, termMeta, serving);
    } finally {
      loading = false;
    }
  }

  private void load(long term, long id, MetaKv termMeta, Timestamps serving) {
    LeaderEnvironment environment =
        new LeaderEnvironment(clock, records, random, LeaderThreads.DEDICATED);
    LeaderSession loaded =
        new LeaderSession(environment, term, id, termMeta, serving.oracle, config);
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

  private TimestampOracle startOracle(MetaKv termMeta, long id, long term) {
    StoredWindow window = new StoredWindow(termMeta, new MetaPaths(id).timestamp());
    LeaderRecords.begin(termMeta, window, random.nextLong());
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
        dataSources.stores.fetch(StoreCopies.addresses(stores)).copies().forEach(merge::merge);
      }
    } catch (RuntimeException e) {
      loaded.close();
      throw e;
    }
  }

  private long establishClusterId(MetaKv termMeta) {
    if (clusterId() == 0) {
      dataSources.initialImport.accept(termMeta);
    }
    long known = clusterId();
    if (known != 0) {
      return known;
    }
    long generated = (clock.wallMillis() / 1000 << 32) | (random.nextInt() & 0xFFFFFFFFL);
    termMeta.putIfAbsent(MetaPaths.CLUSTER_ID, MetaKv.number(generated));
    return clusterId();
  }

  private void endSession() {
    Timestamps stopping = termTimestamps;
    termTimestamps = null;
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

  private void housekeepingLoop() {
    Semaphore sleeper = new Semaphore(0);
    LeaderSession last = null;
    HistoryCompactor history = new HistoryCompactor(clock, meta.store());
    long nextPriorityCheck = clock.monotonicNanos();
    try {
      while (running && !sleeper.tryAcquire(HOUSEKEEPING_NANOS, TimeUnit.NANOSECONDS)) {
        history.sample();
        LeaderSession current = session();
        if (current == null) {
          continue;
        }
        if (current != last) {
          last = current;
          nextPriorityCheck = clock.monotonicNanos() + PRIORITY_CHECK_NANOS;
        }
        boolean checkPriority = clock.monotonicNanos() - nextPriorityCheck >= 0;
        if (checkPriority) {
          nextPriorityCheck += PRIORITY_CHECK_NANOS;
        }
        runHousekeeping(current, history, checkPriority);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void runHousekeeping(
      LeaderSession current, HistoryCompactor history, boolean checkPriority) {
    try {
      new CopyMerge(current).drainInbox();
      LeaderRecords.publishSkew(current.meta(), current.oracle().skewMillis());
      current.runMaintenance();
      history.compact();
      if (checkPriority) {
        LeaderPriorities.check(meta, current.clusterId());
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
    tsoUpdater.interrupt();
    thread.interrupt();
    try {
      housekeeper.join();
      tsoUpdater.join();
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
