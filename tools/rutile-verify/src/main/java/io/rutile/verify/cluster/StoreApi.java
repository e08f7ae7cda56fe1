package io.rutile.verify.cluster;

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
import java.util.concurrent.CompletionStage;

/** The RPCs of one store that the clients of a {@link TableWorkload} use. */
interface StoreApi {
  TxnKv txn();

  RawKv raw();

  CompletionStage<Response> query(Request request);

  CompletionStage<DeleteRangeResponse> deleteRange(DeleteRangeRequest request);

  CompletionStage<UnsafeDestroyRangeResponse> unsafeDestroyRange(UnsafeDestroyRangeRequest request);

  /** Writes a batch into SST files, and returns their metadata. Blocks. */
  List<SSTMeta> writeSst(SSTMeta meta, Context context, WriteBatch batch);

  /** Like {@link #writeSst}, for raw keys. */
  List<SSTMeta> writeRawSst(SSTMeta meta, RawWriteBatch batch);

  /** Completes with false if the store refuses the files. */
  CompletionStage<Boolean> ingest(Context context, List<SSTMeta> files);

  /** Waits for the result of a call to this store. */
  <R> R join(CompletionStage<R> call);
}
