package io.rutile.txn.storage;

import com.google.protobuf.Message;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.RutileException;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.txn.command.ReadCommand;
import io.rutile.txn.pool.TaskSpec;
import io.rutile.txn.read.Read;
import io.rutile.txn.read.ResponseBackpressure;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.request.RequestSnapshot;
import io.rutile.txn.usage.Tracker;
import java.time.Duration;

/**
 * Wraps a coprocessor read to record its metrics, and to wait for response memory before it runs.
 */
record QueryRead<R extends Message>(
    TxnRead<R> read,
    long statement,
    Duration defaultTimeout,
    ResponseBackpressure backpressure,
    QueryMetrics metrics,
    QueryMetrics.Kind kind)
    implements Read<R> {
  /**
   * An odd multiplier that spreads timestamps apart, so that adding a task ID to one does not
   * collide with another.
   */
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  /**
   * Returns an ID for the SQL statement that a query belongs to. TiDB's task IDs are unique only
   * per server, so the read timestamp is mixed in. A read of the latest version has no timestamp of
   * its own, and so gets no statement ID.
   */
  static long statementOf(ReadCommand<?> command) {
    long readTs = command.readTs();
    return readTs == 0 || readTs == TimeStamp.MAX
        ? TaskSpec.NO_STATEMENT
        : readTs * SPREAD + command.context().getTaskId();
  }

  @Override
  public Context context() {
    return read.context();
  }

  @Override
  public ReadGuard guard() {
    return read.guard();
  }

  @Override
  public boolean isShort() {
    return read.isShort() && backpressure.isAvailable();
  }

  @Override
  public void beforeSnapshot() {
    read.beforeSnapshot();
  }

  @Override
  public R read(RequestSnapshot snapshot, RequestMemory memory) {
    if (!CacheOnlyReads.isActive()) {
      backpressure.await(snapshot::checkpoint);
    }
    R response = read.read(snapshot, memory);
    Tracker tracker = read.tracker();
    kind.recordRead(
        tracker.waitedNanos(),
        tracker.processingNanos(),
        response.getSerializedSize(),
        tracker.statistics());
    return response;
  }

  @Override
  public R regionError(Error error) {
    metrics.recordRegionError(error);
    return read.regionError(error);
  }

  @Override
  public R errorResponse(RutileException cause) {
    metrics.recordError(cause);
    return read.errorResponse(cause);
  }
}
