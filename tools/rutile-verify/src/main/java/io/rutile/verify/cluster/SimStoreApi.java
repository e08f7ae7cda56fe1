package io.rutile.verify.cluster;

import io.rutile.importer.PairWriter;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.importsstpb.RawWriteBatch;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.DeleteRangeResponse;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeResponse;
import io.rutile.txn.storage.RawKv;
import io.rutile.txn.storage.TxnKv;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/** Calls the services of a simulated store directly, on one of its fibers. */
record SimStoreApi(MovementStore store) implements StoreApi {
  @Override
  public TxnKv txn() {
    return store.txn();
  }

  @Override
  public RawKv raw() {
    return store.raw();
  }

  @Override
  public CompletionStage<Response> query(Request request) {
    return store.coprocessor().serve(request);
  }

  @Override
  public CompletionStage<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
    return store.deletions().deleteRange(request);
  }

  @Override
  public CompletionStage<UnsafeDestroyRangeResponse> unsafeDestroyRange(
      UnsafeDestroyRangeRequest request) {
    return store.deletions().unsafeDestroyRange(request);
  }

  @Override
  public List<SSTMeta> writeSst(SSTMeta meta, Context context, WriteBatch batch) {
    try (PairWriter<WriteBatch> writer = store.importer().write(meta, context)) {
      writer.write(batch);
      return writer.finish();
    }
  }

  @Override
  public List<SSTMeta> writeRawSst(SSTMeta meta, RawWriteBatch batch) {
    try (PairWriter<RawWriteBatch> writer = store.importer().rawWrite(meta)) {
      writer.write(batch);
      return writer.finish();
    }
  }

  @Override
  public CompletionStage<Boolean> ingest(Context context, List<SSTMeta> files) {
    return store.importer().ingest(context, files).thenApply(Objects::isNull);
  }

  @Override
  public <R> R join(CompletionStage<R> call) {
    return store.fibers().join(call);
  }
}
