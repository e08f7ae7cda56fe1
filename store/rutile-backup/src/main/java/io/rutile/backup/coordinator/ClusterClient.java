package io.rutile.backup.coordinator;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.RutileException;
import io.rutile.base.gap.LogGap;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DownloadResponse;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.SwitchMode;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The calls that a coordinator makes to PD and the stores. Each call blocks. A transient failure,
 * such as an unreachable store, is a {@link RutileException} of category {@code RETRY_LATER}.
 * Thread-safe.
 */
public interface ClusterClient {
  long clusterId();

  APIVersion apiVersion();

  /** Returns a new timestamp from PD. */
  long timestamp();

  /** Returns the stores that hold data, without tombstones and TiFlash. */
  List<Long> storeIds();

  /** Returns false for a TiKV or TiFlash store. */
  boolean runsRutile(long storeId);

  /**
   * Returns regions in key order, from the one that contains {@code start}.
   *
   * @param end the end key, encoded like {@code start}; empty for no bound
   */
  List<RegionInfo> scanRegions(byte[] start, byte[] end, int limit);

  /**
   * Returns the gaps that ended after the timestamp. A gap is a change that bypasses CDC and log
   * backup, such as an SST ingest or a range deletion.
   */
  List<LogGap> gapsSince(long timestamp);

  /** Returns all keyspaces, ordered by ID. */
  List<KeyspaceMeta> keyspaces();

  /** Creates a keyspace with its ID, name, state and config. */
  void createKeyspace(KeyspaceMeta keyspace);

  /** Makes PD allocate only IDs above {@code lastId} for new keyspaces. */
  void reserveKeyspaceIds(int lastId);

  /** Returns the highest GC safe point that applies to any key of the span. */
  long gcSafePoint(KeyRange span);

  /**
   * Sets a service GC safe point; a zero {@code ttl} removes it.
   *
   * @return the minimum service safe point, which is above {@code safePoint} if PD rejected the
   *     update
   */
  long setServiceSafePoint(String serviceId, Duration ttl, long safePoint);

  /** Streams a store's responses for the regions that it leads. */
  void backup(long storeId, BackupRequest request, Consumer<BackupResponse> responses);

  /**
   * Resolves the locks that block a read at {@code timestamp}, or waits briefly for them.
   *
   * @param resolved receives the transactions that can no longer commit at or below {@code
   *     timestamp}
   */
  void resolveLocks(List<KeyError> locks, long timestamp, List<Long> resolved);

  DownloadResponse download(long storeId, DownloadRequest request);

  /** Ingests SSTs on the peer in the request's context. Returns the region error, if any. */
  Optional<io.rutile.proto.errorpb.Error> ingest(MultiIngestRequest request);

  /**
   * Applies log files on the peer in the request's context. Returns the error, or the default
   * instance on success.
   */
  io.rutile.proto.importsstpb.Error apply(ApplyRequest request);

  /**
   * Asks the peer in the request's context to split its region. Use {@link #scanRegions} to check
   * the outcome.
   */
  void split(SplitRegionRequest request);

  void scatter(List<Long> regionIds);

  boolean hasRunningOperator(long regionId);

  void switchMode(long storeId, SwitchMode mode);

  /** Pauses PD's scheduling for a range of encoded keys until {@code ttl} has passed. */
  void pauseScheduling(String ruleId, byte[] start, byte[] end, Duration ttl);

  void resumeScheduling(String ruleId);
}
