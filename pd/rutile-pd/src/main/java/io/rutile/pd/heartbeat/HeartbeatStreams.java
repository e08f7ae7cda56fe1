package io.rutile.pd.heartbeat;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.Error;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.ResponseHeader;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The region heartbeat stream of each store. When a store reconnects, its new stream replaces the
 * old one. A command that cannot be sent is dropped, and its operator sends it again.
 */
public final class HeartbeatStreams implements AutoCloseable {
  private final long clusterId;
  private final Map<Long, HeartbeatSink> sinks = new ConcurrentHashMap<>();
  private volatile boolean closed;

  public HeartbeatStreams(long clusterId) {
    this.clusterId = clusterId;
  }

  public void bind(long storeId, HeartbeatSink sink) {
    sinks.put(storeId, sink);
    if (closed) {
      close();
    }
  }

  /** Ends all streams. A store that reconnects reports every region that it leads. */
  public void endAll() {
    for (Map.Entry<Long, HeartbeatSink> binding : sinks.entrySet()) {
      sinks.remove(binding.getKey(), binding.getValue());
      binding.getValue().end();
    }
  }

  /** Ends all streams on step-down: the new PD leader learns region leaders only by heartbeat. */
  @Override
  public void close() {
    closed = true;
    endAll();
  }

  public void unbind(HeartbeatSink sink) {
    sinks.values().removeIf(binding -> binding == sink);
  }

  /**
   * Sends a command to the region's leader, and returns whether it was sent.
   *
   * @param command the command; this method fills in its header, region, epoch and target
   */
  public boolean send(Region region, Peer leader, RegionHeartbeatResponse.Builder command) {
    HeartbeatSink sink = sinks.get(leader.getStoreId());
    return sink != null
        && sink.offer(
            command
                .setHeader(header())
                .setRegionId(region.getId())
                .setRegionEpoch(region.getRegionEpoch())
                .setTargetPeer(leader)
                .build());
  }

  /** Tells the sender of a heartbeat why it was rejected. */
  public void sendError(HeartbeatSink sink, Peer target, String message) {
    sink.offer(
        RegionHeartbeatResponse.newBuilder()
            .setHeader(
                header()
                    .setError(Error.newBuilder().setType(ErrorType.UNKNOWN).setMessage(message)))
            .setTargetPeer(target)
            .build());
  }

  /** Sends an empty message to every store, to detect broken streams. */
  public void keepAlive() {
    for (Map.Entry<Long, HeartbeatSink> binding : sinks.entrySet()) {
      if (!binding
          .getValue()
          .offer(RegionHeartbeatResponse.newBuilder().setHeader(header()).build())) {
        sinks.remove(binding.getKey(), binding.getValue());
      }
    }
  }

  private ResponseHeader.Builder header() {
    return ResponseHeader.newBuilder().setClusterId(clusterId);
  }
}
