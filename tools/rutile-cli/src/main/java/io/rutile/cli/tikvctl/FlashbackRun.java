package io.rutile.cli.tikvctl;

import io.rutile.backup.coordinator.Timestamps;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.error.RutileException;
import io.rutile.client.bulk.BulkClient;
import io.rutile.client.debug.DebugClient;
import io.rutile.client.internal.route.RegionWalk.Slice;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * Flashes key ranges back to a version. It closes all their regions before it rewrites any, so that
 * no reader sees old rows beside new ones. Each request names its keys, because a region may have
 * absorbed a neighbor since it was listed.
 *
 * <p>An interrupted run leaves regions closed, and is repeated whole. Its service safe point
 * therefore outlives it.
 *
 * @param ranges of encoded keys; none may touch another, since finishing one reopens its regions
 */
record FlashbackRun(Leaders leaders, List<KeyRange> ranges, long version) {
  private static final Duration GC_HOLD = Duration.ofHours(24);

  /**
   * @param done is told the ID of each region that has been flashed back
   */
  void run(LongConsumer done) {
    if (Long.compareUnsigned(version, timestamp()) >= 0) {
      throw new TikvCtlException(
          "timestamp " + Long.toUnsignedString(version) + " is in the future");
    }
    requireApiV1();
    holdGc();
    try {
      new FlashbackLocks(leaders, ranges).resolve();
      long startTs = timestamp();
      forEachRegion((store, slice) -> prepare(store, slice, startTs));
      long commitTs = timestamp();
      forEachRegion((store, slice) -> {
        holdGc();
        Optional<String> refusal = finish(store, slice, startTs, commitTs);
        if (refusal.isEmpty()) {
          done.accept(slice.region().getId());
        }
        return refusal;
      });
    } catch (RutileException e) {
      throw new TikvCtlException(
          "flashback failed, and regions may stay closed until you run the command again: "
              + e.getMessage());
    }
    setServiceSafePoint(Duration.ZERO);
  }

  private void forEachRegion(Leaders.Call call) {
    ranges.forEach(range -> leaders.forEach(range, call));
  }

  private long timestamp() {
    return PdClient.await(leaders.pd().tso());
  }

  private void requireApiV1() {
    BulkClient stores = new BulkClient(leaders.channels(), leaders.pd());
    byte[] first = ranges.getFirst().start();
    leaders.forEach(
        new KeyRange(first, Bytes.next(first)),
        (_, slice) -> {
          APIVersion api = stores.apiVersion(slice.leader().getStoreId());
          if (api != APIVersion.V1) {
            throw new TikvCtlException("this command needs API V1, but the cluster uses " + api);
          }
          return Optional.empty();
        });
  }

  /** A collected version looks like a row that did not exist, which a flashback would delete. */
  private void holdGc() {
    // A client may advance the safe point without regard to service safe points.
    long safePoint =
        Math.max(setServiceSafePoint(GC_HOLD), PdClient.await(leaders.pd().getGcSafePoint()));
    if (safePoint > version) {
      setServiceSafePoint(Duration.ZERO);
      throw new TikvCtlException(
          "GC safe point "
              + Timestamps.format(safePoint)
              + " has passed "
              + Timestamps.format(version)
              + "; choose a later time");
    }
  }

  private long setServiceSafePoint(Duration ttl) {
    return PdClient.await(
        leaders
            .pd()
            .updateServiceGcSafePoint("rutile-flashback-" + version, ttl.toSeconds(), version));
  }

  private Optional<String> prepare(DebugClient store, Slice slice, long startTs) {
    PrepareFlashbackToVersionRequest request =
        PrepareFlashbackToVersionRequest.newBuilder()
            .setContext(slice.context())
            .setStartKey(Leaders.startKey(slice))
            .setEndKey(Leaders.endKey(slice))
            .setStartTs(startTs)
            .setVersion(version)
            .build();
    PrepareFlashbackToVersionResponse response =
        store.tikv(tikv -> tikv.kvPrepareFlashbackToVersion(request));
    return refusal(response.getRegionError(), response.getError());
  }

  private Optional<String> finish(DebugClient store, Slice slice, long startTs, long commitTs) {
    FlashbackToVersionRequest request =
        FlashbackToVersionRequest.newBuilder()
            .setContext(slice.context())
            .setStartKey(Leaders.startKey(slice))
            .setEndKey(Leaders.endKey(slice))
            .setStartTs(startTs)
            .setCommitTs(commitTs)
            .setVersion(version)
            .build();
    FlashbackToVersionResponse response = store.tikv(tikv -> tikv.kvFlashbackToVersion(request));
    return refusal(response.getRegionError(), response.getError());
  }

  private static Optional<String> refusal(Error region, String text) {
    return text.isEmpty() && region.equals(Error.getDefaultInstance())
        ? Optional.empty()
        : Optional.of(region.getMessage() + text);
  }
}
