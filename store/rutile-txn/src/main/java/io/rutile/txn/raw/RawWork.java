package io.rutile.txn.raw;

import com.google.protobuf.Message;
import io.rutile.base.error.RutileException;
import io.rutile.base.memory.MemoryAccount;
import io.rutile.engine.api.Cf;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.Modify;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.command.WriteResult;
import io.rutile.txn.command.WriteResult.LockWait;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.scheduler.Work;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A raw write that runs through the scheduler, because it must be atomic with compare-and-swap, or
 * needs a causal timestamp from the region's current term.
 *
 * <p>For an atomic write, the timestamp is allocated under the latches, so that the timestamps of a
 * key's versions are in the order in which the versions are applied.
 */
abstract class RawWork<R extends Message> implements Work<R> {
  private final RawWriteRequest<R> request;
  private final RawFormat format;
  private final CausalFence timestamps;
  private final boolean needsLatches;
  private @Nullable CompletableFuture<Long> timestamp;

  RawWork(
      RawWriteRequest<R> request, RawFormat format, CausalFence timestamps, boolean needsLatches) {
    this.request = request;
    this.format = format;
    this.timestamps = timestamps;
    this.needsLatches = needsLatches;
  }

  @Override
  public final String tag() {
    return request.tag();
  }

  @Override
  public final Context context() {
    return request.context();
  }

  @Override
  public final List<byte[]> latchKeys() {
    return needsLatches
        ? request.changes().stream().map(change -> format.encodeKey(change.userKey())).toList()
        : List.of();
  }

  @Override
  public final long writeBytes() {
    return request.sizeBytes();
  }

  @Override
  public final boolean isSystem() {
    return false;
  }

  @Override
  public final boolean isAllowedOnAlmostFullDisk() {
    return true;
  }

  @Override
  public final boolean isFlashback() {
    return false;
  }

  @Override
  public final @Nullable CompletionStage<?> prepare(RegionSnapshot snapshot) {
    if (!format.isVersioned()) {
      return null;
    }
    if (!snapshot.maxTsSynced()) {
      throw RegionErrors.maxTimestampNotSynced();
    }
    long rangeVersion = context().getRegionEpoch().getVersion();
    timestamp =
        timestamps.next(snapshot.regionId(), snapshot.term(), rangeVersion).toCompletableFuture();
    return timestamp;
  }

  /** Encodes the changes, with TTLs counted from {@code nowSeconds}. */
  final List<Modify> modifies(long nowSeconds) {
    long causalTs = timestamp == null ? 0 : timestamp.join();
    List<Modify> modifies = new ArrayList<>(request.changes().size());
    for (RawChange change : request.changes()) {
      modifies.add(encode(format, request.cf(), change, nowSeconds, causalTs));
    }
    return modifies;
  }

  static Modify encode(RawFormat format, Cf cf, RawChange change, long nowSeconds, long timestamp) {
    byte[] value = change.value();
    return value == null
        ? format.delete(cf, change.userKey(), timestamp)
        : format.put(
            cf,
            change.userKey(),
            value,
            RawFormat.expireSeconds(change.ttl(), nowSeconds),
            timestamp);
  }

  final RawWriteRequest<R> request() {
    return request;
  }

  @Override
  public final void waitForLock(LockWait wait, CompletableFuture<R> reply, Runnable retry) {
    throw new IllegalStateException("RawKV writes never wait for locks");
  }

  @Override
  public final R regionError(Error error) {
    return request.regionErrors().apply(error);
  }

  @Override
  public final R errorResponse(RutileException cause) {
    return request.errorResponse().apply(cause.getMessage());
  }

  /** A write that does not read the previous value. */
  static final class BlindWrite<R extends Message> extends RawWork<R> {
    private final RawSettings settings;

    BlindWrite(
        RawWriteRequest<R> request,
        RawSettings settings,
        CausalFence timestamps,
        boolean needsLatches) {
      super(request, settings.format(), timestamps, needsLatches);
      this.settings = settings;
    }

    @Override
    public WriteResult<R> process(
        RegionSnapshot snapshot, ReadStatistics statistics, MemoryAccount memory) {
      return WriteResult.<R>builder()
          .modifies(modifies(settings.ttlStartSeconds()))
          .build(request().success());
    }
  }
}
