package io.rutile.client.pd;

import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;

/**
 * The stream that carries region heartbeats to PD and operator steps back. It reconnects
 * automatically, following the leader. Heartbeats are dropped while there is no connection; {@link
 * Listener#onConnected} signals that they should be sent again. Thread-safe.
 */
public interface RegionHeartbeats extends AutoCloseable {
  /**
   * Sends one heartbeat, filling in its header.
   *
   * @return false if it was dropped because there is no connection or PD is not keeping up
   */
  boolean send(RegionHeartbeatRequest report);

  @Override
  void close();

  /** Called by an RPC thread, one call at a time; must not block. */
  interface Listener {
    /** Receives an operator step: a {@code region_id}, its epoch and one kind of change. */
    void onOrder(RegionHeartbeatResponse command);

    /** Called on each new connection to a leader, which may have none of the earlier heartbeats. */
    void onConnected();
  }
}
