package io.rutile.store.peer.admin;

import io.rutile.base.error.Async;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.RegionImage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Asks the other members and PD whether a peer has been removed, or its region merged. The peer's
 * repair component handles the responses. Called on the store loop.
 */
public final class RegionLookup {
  private RegionLookup() {}

  public static void askAll(Replica replica) {
    askMembers(replica);
    askPd(replica);
  }

  /** Asks the other members whether this peer is still a member and its region still exists. */
  public static void askMembers(Replica replica) {
    ExtraMessage request =
        ExtraMessage.newBuilder().setType(ExtraMessageType.MsgCheckStalePeer).build();
    replica
        .messenger()
        .otherPeers()
        .forEach(other -> replica.messenger().sendExtra(other, request));
  }

  public static void askPd(Replica replica) {
    if (!replica.image().initialized()) {
      return; // The peer has no data, and only its leader can tell whether it is needed.
    }
    long regionId = replica.regionId();
    RegionImage image = replica.image();
    PeerHost host = replica.host();
    PdGateway pd = replica.store().pd();
    Async.thenAccept(
        pd.regionById(regionId)
            .thenCompose(found ->
                found.isPresent()
                    ? CompletableFuture.completedStage(List.of(found.get()))
                    : findCoveringRegions(pd, image, image.start(), new ArrayList<>())),
        found -> host.post(regionId, new PeerCommand.RegionLookedUp(regionId, found)));
  }

  /**
   * Returns the regions that own the keys of {@code image} from {@code key} on, or an empty list if
   * PD knows no region for some key.
   */
  private static CompletionStage<List<Region>> findCoveringRegions(
      PdGateway pd, RegionImage image, byte[] key, List<Region> regions) {
    return pd.regionByKey(key)
        .thenCompose(found -> {
          if (found.isEmpty()) {
            return CompletableFuture.completedStage(List.of());
          }
          regions.add(found.get());
          byte[] end = found.get().getEndKey().toByteArray();
          boolean last =
              end.length == 0 || !image.containsEnd(end) || Arrays.equals(end, image.end());
          return last
              ? CompletableFuture.completedStage(regions)
              : findCoveringRegions(pd, image, end, regions);
        });
  }
}
