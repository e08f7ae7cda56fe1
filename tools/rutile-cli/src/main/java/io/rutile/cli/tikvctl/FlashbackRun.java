package io.rutile.cli.tikvctl;

import com.google.protobuf.ByteString;
import io.rutile.backup.coordinator.Timestamps;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.RutileException;
import io.rutile.client.bulk.BulkClient;
import io.rutile.client.debug.DebugClient;
import io.rutile.client.internal.route.RegionWalk.Slice;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.IsolationLevel;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.ScanResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Flashes key ranges back to a version. It first prepares all their regions, which blocks reads and
 * writes, and only then rewrites them, so that no reader sees a mix of old and new rows. Each
 * request specifies its key range, because a region may have merged with a neighbor since it was
 * listed.
 *
 * <p>An interrupted run leaves regions blocked. Its {@link FlashbackJob} and its service safe point
 * remain in PD, so the same command resumes the run as the same transaction, on the same keys.
 *
 * @param flags the command-line flags that select the regions
 * @param out receives progress messages
 */
record FlashbackRun(
    Leaders leaders, FlashbackGcHold gcHold, long version, String flags, Consumer<String> out) {
  /**
   * Starts or resumes the flashback.
   *
   * @param selection supplies the encoded key ranges; unused when resuming
   */
  void run(Supplier<List<KeyRange>> selection) {
    if (Long.compareUnsigned(version, timestamp()) >= 0) {
      throw new TikvCtlException(
          "timestamp " + Long.toUnsignedString(version) + " is in the future");
    }
    FlashbackJob job = FlashbackJob.load(leaders.pd()).orElse(null);
    List<KeyRange> blockedRanges = job == null ? List.of() : findBlockedRanges(job.ranges());
    if (job != null && shouldResume(job, blockedRanges)) {
      complete(job, job.isPrepared() ? blockedRanges : job.ranges());
    } else {
      FlashbackJob newJob = begin(selection.get());
      complete(newJob, newJob.ranges());
    }
  }

  /**
   * Returns whether this run resumes the job. The job is deleted if none of its regions is blocked,
   * or if the GC safe point has passed its version.
   *
   * @throws TikvCtlException if this flashback has already finished, the GC safe point has passed
   *     the job's version, or the job is a different, unfinished flashback
   */
  private boolean shouldResume(FlashbackJob job, List<KeyRange> blockedRanges) {
    boolean sameFlashback = job.version() == version && job.flags().equals(flags);
    if (blockedRanges.isEmpty()) {
      deleteJob(job);
      if (sameFlashback && job.isPrepared()) {
        throw new TikvCtlException(
            "this flashback has already finished; run it again only to undo the writes made since");
      }
      return false;
    }
    if (gcHold.tryHold(job.version()) > job.version()) {
      deleteJob(job);
      throw new TikvCtlException(
          "GC has overtaken the unfinished "
              + job.command()
              + ", whose keys may be partly restored; flash them back to the present to reopen their regions, and restore a backup");
    }
    if (!sameFlashback) {
      throw new TikvCtlException(
          "another flashback is unfinished; resume it with: " + job.command());
    }
    out.accept("resuming; the regions that are already done stay as they are");
    return true;
  }

  /** Starts a new job. Locks are resolved first, since that is impossible in a prepared region. */
  private FlashbackJob begin(List<KeyRange> ranges) {
    requireApiV1(ranges.getFirst().start());
    holdGc();
    try {
      new FlashbackLockResolver(leaders).resolve(ranges);
    } catch (RutileException e) {
      gcHold.release(version);
      throw e;
    }
    return new FlashbackJob(version, flags, ranges, timestamp(), 0).save(leaders.pd(), null);
  }

  private void complete(FlashbackJob job, List<KeyRange> remaining) {
    try {
      FlashbackJob prepared = job.isPrepared() ? job : prepareAll(job);
      forEachRegion(
          remaining, (store, slice) -> finish(store, slice, job.startTs(), prepared.commitTs()));
      deleteJob(prepared);
    } catch (RutileException e) {
      throw new TikvCtlException(
          e.getMessage() + "; regions stay closed until you resume with: " + job.command());
    }
  }

  private FlashbackJob prepareAll(FlashbackJob job) {
    forEachRegion(job.ranges(), (store, slice) -> prepare(store, slice, job.startTs()));
    return new FlashbackJob(version, flags, job.ranges(), job.startTs(), timestamp())
        .save(leaders.pd(), job);
  }

  private void deleteJob(FlashbackJob job) {
    gcHold.release(job.version());
    job.delete(leaders.pd());
  }

  private List<KeyRange> findBlockedRanges(List<KeyRange> ranges) {
    List<KeyRange> blockedRanges = new ArrayList<>();
    forEachRegion(
        ranges,
        (store, slice) -> {
          Error error = probe(store, slice);
          if (!error.hasFlashbackInProgress()) {
            return retryReason(error, "");
          }
          blockedRanges.add(new KeyRange(slice.start().toByteArray(), slice.end().toByteArray()));
          return Optional.empty();
        });
    return blockedRanges;
  }

  /** Sends a read that no lock can block. Returns its region error, or the default instance. */
  private Error probe(DebugClient store, Slice slice) {
    ScanRequest request =
        ScanRequest.newBuilder()
            .setContext(slice.context().toBuilder().setIsolationLevel(IsolationLevel.RC))
            .setStartKey(ByteString.copyFrom(KeyCodec.decodeBound(slice.start().toByteArray())))
            .setVersion(timestamp())
            .setKeyOnly(true)
            .setLimit(1)
            .build();
    ScanResponse response =
        store.tikv(tikv -> tikv.withDeadlineAfter(Leaders.TIMEOUT).kvScan(request));
    return response.hasError()
        ? Error.newBuilder().setMessage(response.getError().toString()).build()
        : response.getRegionError();
  }

  private void forEachRegion(List<KeyRange> ranges, Leaders.Call call) {
    ranges.forEach(range -> leaders.forEach(range, call));
  }

  private long timestamp() {
    return PdClient.await(leaders.pd().tso());
  }

  private void requireApiV1(byte[] first) {
    BulkClient stores = new BulkClient(leaders.channels(), leaders.pd());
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

  /**
   * Protects the version from GC, or throws if it is too late. A garbage-collected version looks
   * like a row that did not exist, so the flashback would delete the row.
   */
  private void holdGc() {
    long safePoint = gcHold.tryHold(version);
    if (safePoint > version) {
      throw new TikvCtlException(
          "GC safe point "
              + Timestamps.format(safePoint)
              + " has passed "
              + Timestamps.format(version)
              + "; choose a later time");
    }
  }

  private Optional<String> prepare(DebugClient store, Slice slice, long startTs) {
    holdGc();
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
    return retryReason(response.getRegionError(), response.getError());
  }

  private Optional<String> finish(DebugClient store, Slice slice, long startTs, long commitTs) {
    holdGc();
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
    // If the region reports "not prepared" and serves reads, an earlier attempt succeeded and its
    // response was lost.
    Error error = response.getRegionError();
    Optional<String> retryReason =
        retryReason(
            error.hasFlashbackNotPrepared() ? probe(store, slice) : error, response.getError());
    if (retryReason.isEmpty()) {
      out.accept("region " + slice.region().getId() + " flashed back to " + version);
    }
    return retryReason;
  }

  private static Optional<String> retryReason(Error regionError, String text) {
    return text.isEmpty() && regionError.equals(Error.getDefaultInstance())
        ? Optional.empty()
        : Optional.of(regionError.getMessage() + text);
  }
}
