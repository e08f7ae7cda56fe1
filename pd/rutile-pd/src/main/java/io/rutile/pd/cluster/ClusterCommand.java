package io.rutile.pd.cluster;

import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.heartbeat.HeartbeatSink;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.StoreStats;
import java.util.function.UnaryOperator;

/** A command that another thread sends to the cluster loop. */
public sealed interface ClusterCommand {
  /**
   * A region heartbeat. It may be lost when the loop stops, since the next one repeats it.
   *
   * @param sink receives any error
   * @param onHandled called once the heartbeat is processed, so that the stream can deliver more
   */
  record RegionReport(RegionHeartbeatRequest request, HeartbeatSink sink, Runnable onHandled)
      implements ClusterCommand {}

  /** A store heartbeat. It may be lost, since the next one repeats it. */
  record StoreReport(StoreStats stats, long wallNanos) implements ClusterCommand {}

  /** A store registered or its metadata changed. Sent after the change is persisted. */
  record StorePut(StoreInfo store) implements ClusterCommand {}

  /** Updates a store, unless it is unknown. */
  record StoreUpdate(long storeId, UnaryOperator<StoreInfo> change) implements ClusterCommand {}

  /** Drops a tombstone store. Sent after its record is deleted. */
  record StoreDrop(long storeId) implements ClusterCommand {}

  /** Drops all regions. Heartbeats restore them. */
  record AllRegionsDrop() implements ClusterCommand {}

  /** Drops one region. Its next heartbeat restores it. */
  record RegionDrop(long regionId) implements ClusterCommand {}

  /** The configuration changed. Sent after the change is persisted. */
  record ConfigChange(PdConfig config) implements ClusterCommand {}

  /** A region's bucket report. May be lost. */
  record BucketsReport(Buckets buckets) implements ClusterCommand {}

  /**
   * A task that must run on the loop's thread.
   *
   * @param onAbandoned called instead if the loop stops first
   */
  record Call(Runnable work, Runnable onAbandoned) implements ClusterCommand {}
}
