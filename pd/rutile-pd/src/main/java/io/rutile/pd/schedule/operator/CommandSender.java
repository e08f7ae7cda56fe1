package io.rutile.pd.schedule.operator;

import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;

/** Sends a scheduling command to a region's leader. Delivery is not guaranteed. */
@FunctionalInterface
public interface CommandSender {
  void send(RegionInfo region, RegionHeartbeatResponse.Builder command);
}
