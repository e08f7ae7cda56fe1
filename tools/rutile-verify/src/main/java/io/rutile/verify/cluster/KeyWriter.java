package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import com.google.protobuf.ByteString;
import io.rutile.base.error.Async;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.metapb.Peer;
import io.rutile.txn.request.RequestScope;
import io.rutile.txn.storage.TxnStorage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Writes distinct raw keys and deletes some, without waiting for responses. Some requests use a
 * stale route, to detect a replaced region that still serves.
 */
final class KeyWriter {
  /** The suffix of a marker key, which is written after the key without the suffix is deleted. */
  private static final String DELETE_MARKER_SUFFIX = "~";

  private final SimWorld world;
  private final SimTxnLayer[] txnLayers;
  private final SplittableRandom random;
  private final List<RegionInfo> routes = new ArrayList<>();
  private final List<String> written = new ArrayList<>();
  private final ArrayDeque<String> deleted = new ArrayDeque<>();
  private final Set<String> maybeDeleted = new TreeSet<>();
  private int nextKeyId;

  KeyWriter(SimWorld world, SimTxnLayer[] txnLayers, SplittableRandom random) {
    this.world = world;
    this.txnLayers = txnLayers;
    this.random = random;
  }

  /** Sends one request. A key is added to the set when its put succeeds. */
  void send(Set<String> acknowledged) {
    if (!deleted.isEmpty()) {
      put(deleted.remove() + DELETE_MARKER_SUFFIX, acknowledged::add);
    } else if (random.nextInt(4) == 0 && !written.isEmpty()) {
      delete(written.remove(random.nextInt(written.size())));
    } else {
      put(
          (char) ('a' + random.nextInt(26)) + "-" + nextKeyId++ + ".",
          key -> {
            acknowledged.add(key);
            written.add(key);
          });
    }
  }

  /**
   * Checks that all keys in {@code requiredKeys} are present, and that no deleted key has
   * reappeared next to its marker.
   */
  void check(Set<String> requiredKeys, Set<String> present) {
    List<String> missing =
        requiredKeys.stream()
            .filter(key -> !present.contains(key) && !maybeDeleted.contains(key))
            .toList();
    require(missing.isEmpty(), "keys are lost: " + missing);
    for (String key : maybeDeleted) {
      require(
          !present.contains(key) || !present.contains(key + DELETE_MARKER_SUFFIX),
          key + " has reappeared");
    }
  }

  private void put(String key, Consumer<String> onSuccess) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    RawPutRequest.Builder request = RawPutRequest.newBuilder().setKey(bytes).setValue(bytes);
    call(
        bytes,
        (storage, context) -> storage.raw().put(request.setContext(context).build()),
        response -> {
          if (!response.hasRegionError() && response.getError().isEmpty()) {
            onSuccess.accept(key);
          }
        });
  }

  private void delete(String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    RawDeleteRequest.Builder request = RawDeleteRequest.newBuilder().setKey(bytes);
    call(
        bytes,
        (storage, context) -> {
          maybeDeleted.add(key);
          return storage.raw().delete(request.setContext(context).build());
        },
        response -> {
          if (!response.hasRegionError() && response.getError().isEmpty()) {
            deleted.add(key);
          } else if (response.getRegionError().hasNotLeader()) {
            maybeDeleted.remove(key);
          }
        });
  }

  private <R> void call(
      ByteString key,
      BiFunction<TxnStorage, Context, CompletionStage<R>> request,
      Consumer<R> onSuccess) {
    RegionInfo region = world.placement.locate(key.toByteArray());
    if (region == null) {
      return;
    }
    routes.add(region);
    Peer peer = region.leaderHint();
    RegionInfo old = routes.get(random.nextInt(routes.size()));
    if (random.nextInt(3) == 0 && old.contains(key.toByteArray())) {
      region = old;
      peer = old.peers().get(random.nextInt(old.peers().size()));
    }
    int store = world.cluster.indexOf(peer.getStoreId());
    if (world.cluster.isUp(store)) {
      Context context =
          Context.newBuilder()
              .setRegionId(region.id())
              .setRegionEpoch(region.epoch())
              .setPeer(peer)
              .build();
      RequestScope.run(
          () -> false,
          () -> false,
          txnLayers[store].eventLoop(),
          () -> Async.thenAccept(request.apply(txnLayers[store].storage(), context), onSuccess));
    }
  }
}
