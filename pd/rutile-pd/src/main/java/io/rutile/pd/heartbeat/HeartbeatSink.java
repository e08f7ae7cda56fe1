package io.rutile.pd.heartbeat;

import io.rutile.proto.pdpb.RegionHeartbeatResponse;

/** The response side of a store's region heartbeat stream, which carries scheduling commands. */
public interface HeartbeatSink {
  /** Sends without blocking. Returns false if the stream is closed or backed up. */
  boolean offer(RegionHeartbeatResponse command);

  /**
   * Ends the stream, so that the store finds the leader, reconnects and reports all its regions.
   */
  default void end() {}
}
