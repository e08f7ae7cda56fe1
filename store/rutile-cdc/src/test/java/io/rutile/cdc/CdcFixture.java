package io.rutile.cdc;

import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.gap.LogGap;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.cdcpb.ResolvedTs;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.WriteBatchData;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.gc.SafePoints;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.testing.OpenCursors;
import io.rutile.txn.testing.QueuePool;
import io.rutile.txn.testing.SingleEngineKv;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@link ChangeFeeds} over one region in memory, on one thread and in virtual time. */
final class CdcFixture {
  static final Region REGION = Region.newBuilder().setId(SingleEngineKv.REGION_ID).build();

  final ManualTimers timers = new ManualTimers(0);
  final ChangeFeeds feeds;
  final OpenCursors cursors = new OpenCursors();
  private final KvEngine engine = cursors.track(KvEngine.class, new MemoryKvEngine());
  private final SingleEngineKv raftKv = new SingleEngineKv(engine);

  final List<LogGap> gaps = new ArrayList<>();
  long safePoint;
  long onDemandTs;
  int rounds;
  boolean roundsHang;
  boolean pdIsDown;
  long peakMemoryBytes;

  CdcFixture(long quotaBytes) {
    this(quotaBytes, 0);
  }

  CdcFixture(long quotaBytes, long scanBytesPerSecond) {
    this(quotaBytes, scanBytesPerSecond, APIVersion.V2);
  }

  CdcFixture(long quotaBytes, long scanBytesPerSecond, APIVersion api) {
    feeds =
        new ChangeFeeds(
            new CdcSettings(Duration.ofSeconds(1), quotaBytes, 2, 2, scanBytesPerSecond));
    feeds.start(
        new ChangeFeeds.Dependencies(
            store(),
            engine,
            api,
            timestamp -> timestamp,
            () ->
                pdIsDown
                    ? CompletableFuture.failedFuture(new IllegalStateException("PD is down"))
                    : CompletableFuture.completedFuture(SafePoints.ofCluster(safePoint)),
            _ -> CompletableFuture.completedFuture(List.copyOf(gaps)),
            () -> OptionalLong.of(safePoint),
            new QueuePool(),
            new QueuePool(),
            timers,
            timers),
        () -> {},
        (_, onResolved) -> {
          rounds++;
          if (roundsHang) {
            return new CompletableFuture<>();
          }
          onResolved.accept(REGION, _ -> onDemandTs);
          return CompletableFuture.completedFuture(null);
        });
  }

  /** A stub store that serves the same data for every region ID. */
  private Store store() {
    Peer peer = Peer.getDefaultInstance();
    RegionStatus status = new RegionStatus(REGION, peer, peer, 1, 1, 1, false, List.of());
    return (Store)
        Proxy.newProxyInstance(
            Store.class.getClassLoader(),
            new Class<?>[] {Store.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "region" -> Optional.of(status);
                  case "overlapping" -> List.of(REGION);
                  case "snapshot" ->
                      raftKv.snapshot((RegionContext) arguments[0], (ReadGuard) arguments[1]);
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  static byte[] key(String name) {
    return KeyCodec.encode(name.getBytes(StandardCharsets.UTF_8));
  }

  /** Writes to the engine; the caller decides when CDC is notified. */
  AppliedBatch write(List<Modify> modifies, boolean onePc) {
    Applied applied = raftKv.apply(WriteBatchData.of(modifies));
    return new AppliedBatch(REGION, applied.term(), applied.index(), onePc, modifies, List.of());
  }

  void apply(List<Modify> modifies, boolean onePc) {
    feeds.onApplied(List.of(write(modifies, onePc)));
    peakMemoryBytes = Math.max(peakMemoryBytes, feeds.memoryBytes());
  }

  /** Commits a value of this length with 1PC. */
  void put(String name, int valueBytes, long commitTs) {
    TxnChanges changes = new TxnChanges();
    byte[] shortValue = stage(changes, name, valueBytes, commitTs - 1);
    changes.putWrite(key(name), commitTs, new Write(WriteType.PUT, commitTs - 1, shortValue));
    apply(changes.modifies(), true);
  }

  static List<Modify> prewrite(String name, int valueBytes, long startTs, long txnSource) {
    TxnChanges changes = new TxnChanges();
    Lock.Builder lock = Lock.builder(LockType.PUT, key(name), startTs).txnSource(txnSource);
    byte[] shortValue = stage(changes, name, valueBytes, startTs);
    changes.putLock(key(name), (shortValue == null ? lock : lock.shortValue(shortValue)).build());
    return changes.modifies();
  }

  static List<Modify> unlock(String name, long timestamp, Write record) {
    TxnChanges changes = new TxnChanges();
    changes.putWrite(key(name), timestamp, record);
    changes.deleteLock(key(name));
    return changes.modifies();
  }

  /** Returns a short value, or writes a long one. */
  private static byte @Nullable [] stage(TxnChanges changes, String name, int bytes, long startTs) {
    if (bytes <= Lock.MAX_SHORT_VALUE_BYTES) {
      return new byte[bytes];
    }
    changes.putValue(key(name), startTs, new byte[bytes]);
    return null;
  }

  void advance(Duration time) {
    timers.advanceNanos(time.toNanos());
    peakMemoryBytes = Math.max(peakMemoryBytes, feeds.memoryBytes());
  }

  static ChangeDataRequest.Builder request(long requestId, long checkpointTs) {
    return ChangeDataRequest.newBuilder()
        .setRegionId(REGION.getId())
        .setRequestId(requestId)
        .setCheckpointTs(checkpointTs);
  }

  Client connect() {
    return connect(Connection.Kind.MULTIPLEXED);
  }

  Client connect(Connection.Kind kind) {
    return new Client(feeds.connect(kind, () -> {}));
  }

  Client subscribe(long checkpointTs) {
    Client client = connect();
    client.connection.request(request(1, checkpointTs).build());
    return client;
  }

  /** A client that receives events only when the test calls one of its read methods. */
  final class Client {
    final Connection connection;
    final List<Row> rows = new ArrayList<>();
    final List<Error> errors = new ArrayList<>();
    final List<ResolvedTs> resolved = new ArrayList<>();

    Client(Connection connection) {
      this.connection = connection;
    }

    /** Reads until nothing more arrives. */
    Client read() {
      boolean received = true;
      while (received) {
        received = readOne();
      }
      return this;
    }

    boolean readOne() {
      advance(Duration.ofMillis(20));
      ChangeDataEvent message = connection.poll();
      if (message == null) {
        return false;
      }
      if (message.hasResolvedTs()) {
        resolved.add(message.getResolvedTs());
      }
      for (Event event : message.getEventsList()) {
        rows.addAll(event.getEntries().getEntriesList());
        if (event.hasError()) {
          errors.add(event.getError());
        }
      }
      return true;
    }

    List<LogType> types() {
      return rows.stream().map(Row::getType).toList();
    }

    List<Row> rows(LogType type) {
      return rows.stream().filter(row -> row.getType() == type).toList();
    }
  }
}
