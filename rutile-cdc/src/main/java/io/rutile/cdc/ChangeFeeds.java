package io.rutile.cdc;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.rate.RateLimiter;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.metapb.Region;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.region.observe.RegionObserver;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The change feeds of a store. A region's observer methods only note what happened; snapshots are
 * read by the threads {@code cdc-scan-i}, and changes are made into rows by {@code cdc-i}.
 *
 * <p>Resolved timestamps come from whoever keeps them for the store, through {@link #onResolved}.
 * He must hear of every applied entry after this object does: so a commit at or below a resolved
 * timestamp is noted before the timestamp is.
 */
public final class ChangeFeeds implements RegionObserver, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ChangeFeeds.class);
  private static final String RAW_NEEDS = "6.2.0";
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** How long changes wait for others. */
  private static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final int LOOKS_FOR_REGIONS = 100;
  private static final int WAITING_MAX = 10_000;

  /**
   * What feeds work with once the store is there; pools are closed with this.
   *
   * @param rawResolver lowers a timestamp to one that no raw write can still get; null where raw
   *     pairs have no versions
   * @param scans reads snapshots
   * @param workers makes rows
   */
  public record Parts(
      Store store,
      KvEngine engine,
      @Nullable LongUnaryOperator rawResolver,
      TaskPool scans,
      TaskPool workers,
      Clock clock,
      Timers timers) {}

  /** A client's connection, and what it is interested in. */
  public final class Client {
    private final boolean multiplexed;
    private final Outbox outbox;
    private final Map<FeedKey, Subscription> subscriptions = new ConcurrentHashMap<>();

    private Client(boolean multiplexed, Runnable wake) {
      this.multiplexed = multiplexed;
      this.outbox = new Outbox(memory, multiplexed, wake);
    }

    /** What is to be sent. */
    public Outbox outbox() {
      return outbox;
    }

    /** Begins or ends an interest; every refusal is an event. */
    public void request(ChangeDataRequest request) {
      if (request.hasDeregister()) {
        for (Subscription subscription : subscriptions.values()) {
          FeedKey key = subscription.key();
          if (key.requestId() == request.getRequestId()
              && (request.getRegionId() == 0 || key.regionId() == request.getRegionId())) {
            subscription.end(FeedErrors.notFound(key.regionId()));
          }
        }
      } else {
        register(this, request);
      }
    }

    /** The connection is gone. */
    public void close() {
      outbox.close();
      subscriptions.values().forEach(Subscription::stop);
    }

    private boolean follows(FeedKey key) {
      return multiplexed
          ? subscriptions.containsKey(key)
          : subscriptions.keySet().stream().anyMatch(any -> any.regionId() == key.regionId());
    }
  }

  private final MemoryQuota memory;
  private final Map<Long, List<Subscription>> byRegion = new ConcurrentHashMap<>();
  private final Queue<Subscription> changed = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean gathering = new AtomicBoolean();
  private volatile @Nullable Parts parts;
  private volatile Runnable wanted = () -> {};
  private volatile long scanBytesPerSecond;
  private final RateLimiter pace;

  public ChangeFeeds(FeedSettings settings) {
    this.memory = new MemoryQuota(settings.memoryBytes());
    this.scanBytesPerSecond = settings.scanBytesPerSecond();
    this.pace = new RateLimiter(() -> scanBytesPerSecond, Clock.system());
  }

  public void setSettings(FeedSettings changed) {
    memory.setLimitBytes(changed.memoryBytes());
    scanBytesPerSecond = changed.scanBytesPerSecond();
    Parts with = parts;
    if (with != null) {
      with.scans().resize(changed.scans(), waitingPerThread(changed.scans()));
    }
  }

  /**
   * @param onFirst told when a region is of interest that was not, so that its timestamp is
   *     resolved soon
   */
  public void start(Parts given, Runnable onFirst) {
    parts = given;
    wanted = onFirst;
  }

  /**
   * @param multiplexed whether the client may follow a region more than once, by several requests
   * @param wake told that the client's outbox has something; must not block
   */
  public Client connect(boolean multiplexed, Runnable wake) {
    return new Client(multiplexed, wake);
  }

  /** Whether somebody follows the region. */
  public boolean follows(long regionId) {
    return byRegion.containsKey(regionId);
  }

  /** How many regions somebody follows. */
  public int regionCount() {
    return byRegion.size();
  }

  public boolean isEmpty() {
    return byRegion.isEmpty();
  }

  /** Bytes of changes that wait for clients. */
  public long memoryBytes() {
    return memory.usedBytes();
  }

  private void register(Client client, ChangeDataRequest request) {
    Parts with = parts;
    long regionId = request.getRegionId();
    FeedKey key = new FeedKey(request.getRequestId(), regionId);
    if (with == null) {
      refuse(client, key, FeedErrors.notFound(regionId));
      return;
    }
    long cluster = request.getHeader().getClusterId();
    if (cluster != 0 && cluster != with.store().clusterId()) {
      refuse(client, key, FeedErrors.cluster(with.store().clusterId(), cluster));
      return;
    }
    RowSource maker = rowSource(with, request);
    if (maker == null) {
      refuse(client, key, FeedErrors.incompatible(RAW_NEEDS));
      return;
    }
    RegionStatus region = with.store().region(regionId).orElse(null);
    if (region == null) {
      refuse(client, key, FeedErrors.notFound(regionId));
      return;
    }
    if (client.follows(key)) {
      refuse(client, key, FeedErrors.duplicate(regionId));
      return;
    }
    if (request.getRegionEpoch().getVersion() != region.region().getRegionEpoch().getVersion()) {
      refuse(client, key, FeedErrors.epoch(List.of(region.region())));
      return;
    }
    Subscription subscription = subscription(client, key, region.region(), maker);
    client.subscriptions.put(key, subscription);
    byRegion.compute(
        regionId,
        (id, all) -> {
          List<Subscription> grown = all == null ? new CopyOnWriteArrayList<>() : all;
          grown.add(subscription);
          return grown;
        });
    if (!with.scans()
        .offer(Priority.NORMAL, () -> scan(with, client, subscription, region, request))) {
      subscription.end(FeedErrors.congested(regionId));
    }
  }

  /** Null when this store has no such rows. */
  private static @Nullable RowSource rowSource(Parts with, ChangeDataRequest request) {
    byte[] start = request.getStartKey().toByteArray();
    byte[] end = request.getEndKey().toByteArray();
    if (request.getKvApi() != ChangeDataRequest.KvAPI.RawKV) {
      return new RowMaker(new OldValues(with.engine()), start, end, request.getFilterLoop());
    }
    LongUnaryOperator resolver = with.rawResolver();
    return resolver == null ? null : new RawRowMaker(start, end, resolver);
  }

  private Subscription subscription(Client client, FeedKey key, Region region, RowSource maker) {
    return new Subscription(
        key,
        region,
        client.outbox,
        memory,
        maker,
        ended -> {
          client.subscriptions.remove(key, ended);
          forget(ended);
        });
  }

  private static void refuse(Client client, FeedKey key, Error reason) {
    client.outbox.refuse(key, reason);
  }

  private void forget(Subscription subscription) {
    byRegion.computeIfPresent(
        subscription.key().regionId(),
        (id, all) -> {
          all.remove(subscription);
          return all.isEmpty() ? null : all;
        });
  }

  /** So many requests may wait for their region to be read. */
  public static int waitingPerThread(int threads) {
    return WAITING_MAX / threads;
  }

  private void scan(
      Parts with,
      Client client,
      Subscription subscription,
      RegionStatus region,
      ChangeDataRequest request) {
    long regionId = region.region().getId();
    try (RegionSnapshot snapshot =
        with.store()
            .snapshot(RegionContext.of(region.context()), ReadGuard.LEADER)
            .toCompletableFuture()
            .join()) {

      ScanRoom room = new ScanRoom(subscription, client.outbox, with.clock());
      Parcels parcels =
          new Parcels(rows -> {
            pace.acquire(bytes(rows));
            return subscription.send(rows) && room.await();
          });
      boolean done;
      try {
        done =
            subscription.maker().scan(snapshot, request.getCheckpointTs(), parcels::add)
                && parcels.flush();
      } finally {
        subscription.maker().rest();
      }
      if (done && subscription.onScanned(snapshot.lastIndex())) {
        work(with, subscription);
      }
      wanted.run();
    } catch (CompletionException e) {
      subscription.end(
          e.getCause() instanceof RegionErrorException refused
              ? FeedErrors.of(refused.error(), regionId)
              : FeedErrors.notFound(regionId));
    } catch (RuntimeException e) {
      LOG.warn("region {} cannot be read for a change feed", regionId, e);
      subscription.end(FeedErrors.notFound(regionId));
    }
  }

  private static long bytes(List<Row> rows) {
    return rows.stream().mapToLong(row -> row.getSerializedSize()).sum();
  }

  /** Soon, together with others: to wake a thread costs more than most changes do. */
  private void work(Parts with, Subscription subscription) {
    changed.add(subscription);
    if (gathering.compareAndSet(false, true)) {
      with.timers().after(GATHER_NANOS, () -> workAll(with));
    }
  }

  private void workAll(Parts with) {
    gathering.set(false);
    if (parts == null) {
      return; // what changes are made of may be closed
    }
    for (Subscription next = changed.poll(); next != null; next = changed.poll()) {
      with.workers().resume(Priority.NORMAL, next::work);
    }
  }

  /** A feed that begins after a write has been made looks for what it does not say. */
  @Override
  public boolean wantsBefore(long regionId) {
    return follows(regionId);
  }

  @Override
  public void onApplied(List<AppliedBatch> batches) {
    Parts with = parts;
    if (byRegion.isEmpty() || with == null) {
      return;
    }
    for (AppliedBatch batch : batches) {
      for (Subscription subscription : of(batch.region().getId())) {
        if (subscription.onApplied(batch)) {
          work(with, subscription);
        }
      }
    }
  }

  private List<Subscription> of(long regionId) {
    return byRegion.getOrDefault(regionId, List.of());
  }

  /**
   * No commit at or below the timestamp can still come in the region of that epoch, and this object
   * has heard of all of them.
   */
  public void onResolved(Region region, long timestamp) {
    Parts with = parts;
    for (Subscription subscription : of(region.getId())) {
      if (with != null
          && subscription.isOfEpoch(region)
          && subscription.onResolved(subscription.maker().resolved(timestamp))) {
        work(with, subscription);
      }
    }
  }

  @Override
  public void onRoleChange(Region region, long term, boolean leader) {
    if (!leader) {
      endAll(region.getId(), FeedErrors.notLeader(region.getId()));
    }
  }

  @Override
  public void onRegionRemoved(Region region) {
    endAll(region.getId(), FeedErrors.notFound(region.getId()));
  }

  private void endAll(long regionId, Error reason) {
    of(regionId).forEach(subscription -> subscription.end(reason));
  }

  /**
   * Other peers are no matter; another range is: the client asks for the regions that it became.
   */
  @Override
  public void onRegionChange(Region region) {
    Parts with = parts;
    for (Subscription subscription : of(region.getId())) {
      if (with != null && !subscription.isOfEpoch(region) && subscription.stop()) {
        with.workers()
            .resume(Priority.NORMAL, () -> tellRegions(with, subscription, LOOKS_FOR_REGIONS));
      }
    }
  }

  /** The new regions of a split appear one after the other. */
  private static void tellRegions(Parts with, Subscription subscription, int looks) {
    List<Region> current =
        RegionRanges.successors(
            subscription.region(),
            with.store().regions().stream().map(RegionStatus::region).toList());
    if (looks > 0 && !RegionRanges.cover(subscription.region(), current)) {
      with.timers()
          .after(
              PAUSE_NANOS,
              () ->
                  with.workers()
                      .resume(Priority.NORMAL, () -> tellRegions(with, subscription, looks - 1)));
      return;
    }
    subscription.tell(FeedErrors.epoch(current));
  }

  @Override
  public void close() {
    Parts with = parts;
    parts = null;
    if (with != null) {
      with.scans().close();
      with.workers().close();
    }
  }
}
