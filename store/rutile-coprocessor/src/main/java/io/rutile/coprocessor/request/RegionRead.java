package io.rutile.coprocessor.request;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.collect.Lists;
import io.rutile.base.error.CorruptionException;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ExecDetails;
import io.rutile.proto.kvrpcpb.ExecDetailsV2;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.region.Buckets;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionErrors;
import io.rutile.txn.command.ReadCommand;
import io.rutile.txn.command.ReadEnv;
import io.rutile.txn.command.ReadGuards;
import io.rutile.txn.command.ReadPreparation;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.storage.ExtraRegions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads one region for a coprocessor request. As in every transactional read, max_ts is advanced
 * and memory locks are checked before the snapshot is taken, and a conflicting lock is returned to
 * the client.
 *
 * <p>Owned by: one thread at a time.
 */
final class RegionRead implements ReadCommand<Response> {
  private final Request request;
  private final Context context;
  private final long startTs;
  private final List<KeyRange> ranges;
  private final ReadSpec spec;
  private final Work work;
  private final ExtraRegions extraRegions;

  RegionRead(
      Request request, long startTs, List<KeyRange> ranges, Work work, ExtraRegions extraRegions) {
    this.request = request;
    this.context = request.getContext();
    this.startTs = startTs;
    this.ranges = Lists.map(ranges, RegionRead::encode);
    this.spec = ReadSpec.of(startTs, context, false);
    this.work = work;
    this.extraRegions = extraRegions;
  }

  private static KeyRange encode(KeyRange range) {
    return new KeyRange(KeyCodec.encode(range.start()), KeyCodec.encodeBound(range.end()));
  }

  @Override
  public String tag() {
    return work.tag();
  }

  @Override
  public Context context() {
    return context;
  }

  @Override
  public long readTs() {
    return startTs;
  }

  @Override
  public boolean isAllowedInFlashback() {
    return work.runsInFlashback();
  }

  @Override
  public boolean isShort() {
    return work.isShort();
  }

  @Override
  public ReadGuard guard() {
    return ReadGuards.of(context, spec, () -> ranges);
  }

  @Override
  public void beforeSnapshot(ConcurrencyManager concurrency) {
    ReadPreparation.prepareRanges(concurrency, context, spec, ranges);
  }

  @Override
  public Response read(ReadEnv env) {
    long version = env.snapshot().dataVersion();
    long bucketsVersion = checkBucketsVersion(env.snapshot().buckets());
    if (isCacheEnabled() && request.getCacheIfMatchVersion() == version) {
      return Response.newBuilder()
          .setIsCacheHit(true)
          .setCacheLastVersion(version)
          .setLatestBucketsVersion(bucketsVersion)
          .build();
    }
    Response.Builder response;
    try {
      response = QueryMemory.run(env.memory(), env.memory().limitBytes(), () -> runOnce(env));
    } catch (PlanException | EvalException | CorruptionException e) {
      response = Response.newBuilder().setOtherError(String.valueOf(e.getMessage()));
    }
    // A query's own scan time, if it has one, overrides the default: the whole processing time.
    ExecDetailsV2 details =
        env.execDetails().toBuilder().mergeFrom(response.getExecDetailsV2()).build();
    return response
        // A read that ignores locks cannot tell whether it missed a commit.
        .setCanBeCached(response.getCanBeCached() && isCacheEnabled() && spec.shouldCheckLocks())
        .setCacheLastVersion(version)
        .setLatestBucketsVersion(bucketsVersion)
        .setExecDetailsV2(details)
        .setExecDetails(ExecDetails.newBuilder().setTimeDetail(details.getTimeDetail()))
        .build();
  }

  /** The cache is off when paging only by bytes: TiDB would take a cached page for the last. */
  private boolean isCacheEnabled() {
    return request.getIsCacheEnabled()
        && (request.getPagingSizeBytes() == 0 || request.getPagingSize() != 0);
  }

  private Response.Builder runOnce(ReadEnv env) {
    try (SnapshotRows rows = new SnapshotRows(env, context, spec, extraRegions)) {
      return work.reader().run(rows, env::checkpoint);
    }
  }

  /**
   * Returns the region's buckets version. If the client split its scan by older buckets, throws a
   * region error that carries the current buckets.
   */
  private long checkBucketsVersion(@Nullable Buckets buckets) {
    if (buckets == null) {
      return 0;
    }
    long clientVersion = context.getBucketsVersion();
    if (clientVersion != 0 && Long.compareUnsigned(clientVersion, buckets.version()) < 0) {
      throw RegionErrors.bucketVersionNotMatch(buckets);
    }
    return buckets.version();
  }

  @Override
  public Response failure(TxnException exception) {
    KeyError error = KeyErrors.of(exception);
    Response.Builder response = Response.newBuilder();
    return error.hasLocked()
        ? response.setLocked(error.getLocked()).build()
        : response.setOtherError(String.valueOf(exception.getMessage())).build();
  }

  @Override
  public Response regionError(Error error) {
    return Response.newBuilder().setRegionError(error).build();
  }
}
