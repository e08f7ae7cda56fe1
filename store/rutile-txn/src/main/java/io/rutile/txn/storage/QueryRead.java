package io.rutile.txn.storage;

import com.google.protobuf.Message;
import io.rutile.base.error.RutileException;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.txn.read.Read;
import io.rutile.txn.read.ResponseBackpressure;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.request.RequestSnapshot;
import io.rutile.txn.usage.Tracker;

/**
 * Wraps a coprocessor read to record its metrics, and to wait for response memory before it runs.
 */
record QueryRead<R extends Message>(
    TxnRead<R> read,
    ResponseBackpressure backpressure,
    QueryMetrics metrics,
    QueryMetrics.Kind kind)
    implements Read<R> {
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
  public void awaitRoom() {
    backpressure.await();
  }

  @Override
  public void beforeSnapshot() {
    read.beforeSnapshot();
  }

  @Override
  public R read(RequestSnapshot snapshot, RequestMemory memory) {
    R response = read.read(snapshot, memory);
    Tracker tracker = read.tracker();
    kind.read(
        tracker.waitedNanos(),
        tracker.processingNanos(),
        response.getSerializedSize(),
        tracker.statistics());
    return response;
  }

  @Override
  public R regionError(Error error) {
    metrics.regionError(error);
    return read.regionError(error);
  }

  @Override
  public R refused(RutileException refusal) {
    metrics.refused(refusal);
    return read.refused(refusal);
  }
}
