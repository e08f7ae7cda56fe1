package io.rutile.backup.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.pd.RegionInfo;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.S3;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.logbackuppb.RegionCheckpoint;
import io.rutile.proto.logbackuppb.RegionIdentity;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.RaftKv;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.OpenCursors;
import io.rutile.txn.testing.SingleEngineKv;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * One store's log backup, stepped manually on the test's thread. The clock interrupts the sleep
 * between ticks, so each call of a job runs exactly one tick. The fixture acts as the store's
 * clock, its regions and the rest of its cluster.
 */
final class LogFixture implements Clock, RaftKv, LogCluster {
  static final long STORE = 1;
  static final long LIMIT_BYTES = 4096;
  static final String SECRET = "wJalrXUtnFEMI";
  static final KeyRange ALL_KEYS = new KeyRange(Bytes.EMPTY, Bytes.EMPTY);

  private static final Duration SHORTEST_TICK = Duration.ofMillis(100);

  final FakeLogMetaStore metaStore = new FakeLogMetaStore();
  final Map<String, Long> serviceSafePoints = new TreeMap<>();
  final Set<Long> unknownToPd = new HashSet<>();
  final Set<Long> unreadable = new HashSet<>();
  final LogAdmin admin = new LogAdmin(metaStore, this, this::open);
  final LogBackup log =
      new LogBackup(
          new LogSettings(true, Duration.ofSeconds(1), LIMIT_BYTES, Duration.ofSeconds(1)));
  FakeStorage storage = new FakeStorage();
  List<KeyspaceMeta> keyspaces = List.of();
  long startTs;
  long gcSafePoint;
  boolean hasTikvStores;
  Runnable whileScanWaits = this::flush;
  Runnable afterCheckpointResponse = () -> {};
  Predicate<LockInfo> resolver = lock -> false;

  final OpenCursors cursors = new OpenCursors();
  final KvEngine engine = cursors.track(KvEngine.class, new MemoryKvEngine());
  private final SortedMap<Long, Region> regions = new TreeMap<>();
  private final Map<String, FakeStorage> buckets = new TreeMap<>();
  private final List<Runnable> jobs = new ArrayList<>();
  private long millis = 1_800_000_000_000L;
  private long lastTs;

  /** Creates a fixture with a running task and one region, which has not been scanned yet. */
  LogFixture() {
    this(APIVersion.V1);
  }

  LogFixture(APIVersion api) {
    StorageOpener storages = this::open;
    log.start(
        new LogBackup.Dependencies(
            STORE,
            this,
            api,
            metaStore,
            this,
            storages,
            this,
            jobs::add,
            () -> {},
            this::resolveNow));
    lead(1, 1, "", "");
    startTask();
    watch();
  }

  private FakeStorage open(StorageBackend backend) {
    return requireNonNull(buckets.get(backend.getS3().getBucket()));
  }

  void startTask() {
    String bucket = "bucket" + buckets.size();
    storage = new FakeStorage();
    buckets.put(bucket, storage);
    S3.Builder s3 = S3.newBuilder().setBucket(bucket).setSecretAccessKey(SECRET);
    startTs =
        admin.start(
            7, StorageBackend.newBuilder().setS3(s3).build(), CipherInfo.getDefaultInstance());
  }

  // Runs one tick of the task watcher. This and the following methods pick their job by the order
  // in which the jobs were started.

  void watch() {
    jobs.getFirst().run();
  }

  void flush() {
    step(4);
  }

  void scan() {
    step(3);
  }

  void advance() {
    step(2);
  }

  void sweepLocks() {
    step(1);
  }

  /** Runs the scan and flush jobs within a fraction of the flush interval. */
  void scanAndFlushSoon() {
    step(3, SHORTEST_TICK);
    step(4, SHORTEST_TICK);
  }

  private void step(int fromLast) {
    step(fromLast, Duration.ofSeconds(1));
  }

  private void step(int fromLast, Duration after) {
    advanceClock(after);
    jobs.get(jobs.size() - fromLast).run();
  }

  /** Runs every job once with all regions resolved up to now, and returns that timestamp. */
  long round() {
    long now = resolve();
    scan();
    flush();
    advance();
    watch();
    return now;
  }

  long resolve() {
    long now = timestamp();
    regions.values().forEach(region -> log.onResolved(region, now));
    return now;
  }

  private CompletionStage<Void> resolveNow() {
    resolve();
    return CompletableFuture.completedFuture(null);
  }

  LogTask task() {
    return admin.status().getFirst();
  }

  LogArchive archive() {
    return LogArchive.open(storage);
  }

  /**
   * Returns the keys for which a restore from {@code fromTs} finds both the commit and the value.
   */
  SortedSet<String> restorable(long fromTs) {
    LogArchive archive = archive();
    LogArchive.Window window = archive.window(fromTs, archive.checkpoint());
    Set<ByteString> values = new HashSet<>();
    SortedSet<String> keys = new TreeSet<>();
    CipherInfo plain = CipherInfo.getDefaultInstance();
    for (LogArchive.LogFile file : window.values()) {
      archive.read(file, plain, event -> values.add(ByteString.copyFrom(event.key())));
    }
    for (LogArchive.LogFile file : window.commits()) {
      archive.read(
          file,
          plain,
          event -> {
            byte[] key = KeyCodec.truncateTimestamp(event.key());
            long commitTs = KeyCodec.timestamp(event.key());
            byte[] value =
                KeyCodec.appendTimestamp(key, WriteCodec.decode(event.value()).startTs());
            if (commitTs > fromTs
                && commitTs <= archive.checkpoint()
                && values.contains(ByteString.copyFrom(value))) {
              keys.add(new String(KeyCodec.decode(key), UTF_8));
            }
          });
    }
    return keys;
  }

  /** Returns the distinct sizes of the long values that the log has, committed or not. */
  SortedSet<Integer> loggedValueSizes() {
    SortedSet<Integer> sizes = new TreeSet<>();
    for (LogArchive.LogFile file : archive().window(startTs, Long.MAX_VALUE).values()) {
      archive()
          .read(file, CipherInfo.getDefaultInstance(), event -> sizes.add(event.value().length));
    }
    return sizes;
  }

  // Regions and transactions.

  static byte[] encode(String key) {
    return key.isEmpty() ? Bytes.EMPTY : KeyCodec.encode(key.getBytes(UTF_8));
  }

  /**
   * Makes the store the leader of a new region, or changes the epoch and range of a known region.
   */
  Region lead(long id, long version, String start, String end) {
    Region region =
        Region.newBuilder()
            .setId(id)
            .setStartKey(ByteString.copyFrom(encode(start)))
            .setEndKey(ByteString.copyFrom(encode(end)))
            .setRegionEpoch(RegionEpoch.newBuilder().setVersion(version))
            .addPeers(Peer.newBuilder().setId(id).setStoreId(STORE))
            .build();
    if (regions.put(id, region) == null) {
      log.onRoleChange(region, 1, true);
    } else {
      log.onRegionChange(region);
    }
    return region;
  }

  /** Hands the leadership of a region to another store, which has flushed up to the present. */
  void leadElsewhere(long id) {
    Region region = requireNonNull(regions.get(id));
    log.onRoleChange(region, 2, false);
    Peer leader = region.getPeers(0).toBuilder().setStoreId(STORE + 1).build();
    regions.put(id, region.toBuilder().setPeers(0, leader).build());
  }

  /** Makes the store lose and regain the leadership of every region. */
  void reelect() {
    for (Region region : regions.values()) {
      log.onRoleChange(region, 2, false);
      log.onRoleChange(region, 3, true);
    }
  }

  void put(String key) {
    put(key, 300);
  }

  void put(String key, int valueBytes) {
    commit(key, prewrite(key, new byte[valueBytes], 0));
  }

  /**
   * @param generation nonzero for a pipelined transaction
   */
  long prewrite(String key, byte[] value, long generation) {
    return prewrite(key, value, generation, timestamp());
  }

  long prewrite(String key, byte[] value, long generation, long start) {
    Lock lock =
        Lock.builder(LockType.PUT, key.getBytes(UTF_8), start).generation(generation).build();
    apply(
        new Modify.Put(Cf.DEFAULT, KeyCodec.appendTimestamp(encode(key), start), value),
        new Modify.Put(Cf.LOCK, encode(key), lock.encode()));
    return start;
  }

  void commit(String key, long start) {
    byte[] record = new Write(WriteType.PUT, start, null).encode();
    apply(
        new Modify.Put(Cf.WRITE, KeyCodec.appendTimestamp(encode(key), timestamp()), record),
        new Modify.Delete(Cf.LOCK, encode(key)));
  }

  void apply(Modify.Put first, Modify... rest) {
    List<Modify> modifies = new ArrayList<>(List.of(first));
    modifies.addAll(List.of(rest));
    Region region =
        regions.values().stream()
            .filter(candidate ->
                Bytes.inRange(
                    first.key(),
                    candidate.getStartKey().toByteArray(),
                    candidate.getEndKey().toByteArray()))
            .findFirst()
            .orElseThrow();
    RegionContext context =
        RegionContext.of(Context.newBuilder().setRegionId(region.getId()).build());
    join(propose(context, WriteBatchData.of(modifies)));
    log.onApplied(List.of(new AppliedBatch(region, 1, 1, false, modifies, List.of())));
  }

  /** Writes to the first region without telling the log, as an ingest does. */
  void applyUnobserved(Modify modify) {
    RegionContext context = RegionContext.of(Context.newBuilder().setRegionId(1).build());
    join(propose(context, WriteBatchData.of(List.of(modify))));
  }

  private RaftKv raftKv(RegionContext context) {
    Region region = requireNonNull(regions.get(context.regionId()));
    return new SingleEngineKv(
        engine,
        region.getId(),
        region.getStartKey().toByteArray(),
        region.getEndKey().toByteArray());
  }

  @Override
  public CompletionStage<RegionSnapshot> snapshot(RegionContext context, ReadGuard guard) {
    return unreadable.contains(context.regionId())
        ? CompletableFuture.failedFuture(new IllegalStateException("bad block"))
        : raftKv(context).snapshot(context, guard);
  }

  @Override
  public CompletionStage<Applied> propose(
      RegionContext context, WriteBatchData data, Runnable onProposed) {
    return raftKv(context).propose(context, data, onProposed);
  }

  // Time.

  void advanceClock(Duration time) {
    millis += time.toMillis();
  }

  @Override
  public long wallMillis() {
    return millis;
  }

  @Override
  public long monotonicNanos() {
    return Duration.ofMillis(millis).toNanos();
  }

  @Override
  public boolean awaitMonotonic(long nanos) {
    if (nanos - monotonicNanos() >= SHORTEST_TICK.toNanos()) {
      return false;
    }
    whileScanWaits.run();
    return true;
  }

  // The cluster.

  @Override
  public long timestamp() {
    lastTs = Math.max(lastTs + 1, TimeStamp.compose(millis, 0));
    return lastTs;
  }

  @Override
  public boolean setServiceSafePoint(String serviceId, long ttlSeconds, long safePoint) {
    if (ttlSeconds == 0) {
      serviceSafePoints.remove(serviceId);
    } else if (safePoint >= gcSafePoint) {
      serviceSafePoints.put(serviceId, safePoint);
    }
    return safePoint >= gcSafePoint;
  }

  @Override
  public boolean hasTikvStores() {
    return hasTikvStores;
  }

  @Override
  public List<KeyspaceMeta> keyspaces() {
    return keyspaces;
  }

  @Override
  public long gcSafePoint(List<KeyRange> ranges) {
    return gcSafePoint;
  }

  @Override
  public List<RegionInfo> scanRegions(byte[] start, byte[] end, int limit) {
    return regions.values().stream()
        .filter(region -> !unknownToPd.contains(region.getId()))
        .filter(region ->
            Bytes.overlap(
                start, end, region.getStartKey().toByteArray(), region.getEndKey().toByteArray()))
        .map(region -> new RegionInfo(region, region.getPeers(0), List.of(), List.of(), null))
        .toList();
  }

  @Override
  public List<RegionCheckpoint> checkpoints(long storeId, List<RegionIdentity> requested) {
    if (storeId != STORE) {
      RegionCheckpoint.Builder present = RegionCheckpoint.newBuilder().setCheckpoint(timestamp());
      return requested.stream().map(region -> present.setRegion(region).build()).toList();
    }
    List<RegionCheckpoint> results = log.checkpoints(requested);
    afterCheckpointResponse.run();
    return results;
  }

  @Override
  public void flush(long storeId) {
    CompletableFuture<String> unused = log.flushNow();
    flush();
  }

  @Override
  public boolean resolveLock(LockInfo lock) {
    return resolver.test(lock);
  }
}
