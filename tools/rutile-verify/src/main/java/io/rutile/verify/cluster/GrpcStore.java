package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ClientCalls;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.debugpb.CompactRequest;
import io.rutile.proto.debugpb.DB;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.RawWriteBatch;
import io.rutile.proto.importsstpb.RawWriteRequest;
import io.rutile.proto.importsstpb.RawWriteResponse;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.importsstpb.WriteRequest;
import io.rutile.proto.importsstpb.WriteResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.DeleteRangeResponse;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.txn.storage.RawKv;
import io.rutile.txn.storage.TxnKv;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Calls a real store. Every method blocks until the response has arrived, and throws {@link
 * StatusRuntimeException} if none does.
 */
record GrpcStore(Channel channel, Duration timeout) implements StoreApi {
  /** The unary RPCs of the KV service, by the class of their requests. */
  private static final Map<Class<?>, MethodDescriptor<?, ?>> METHODS =
      TikvGrpc.getServiceDescriptor().getMethods().stream()
          .filter(method -> method.getType() == MethodDescriptor.MethodType.UNARY)
          .collect(
              Collectors.toMap(
                  method ->
                      ((MethodDescriptor.ReflectableMarshaller<?>) method.getRequestMarshaller())
                          .getMessageClass(),
                  method -> method));

  @Override
  public TxnKv txn() {
    return service(TxnKv.class);
  }

  @Override
  public RawKv raw() {
    return service(RawKv.class);
  }

  /**
   * Returns a proxy for a service interface. Each method sends its one argument to the RPC for that
   * request type.
   */
  private <S> S service(Class<S> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(), new Class<?>[] {type}, (_, _, arguments) -> send(arguments[0])));
  }

  @SuppressWarnings("unchecked") // The request type determines the response type.
  private <Q, R> CompletionStage<R> send(Q request) {
    var method = (MethodDescriptor<Q, R>) Objects.requireNonNull(METHODS.get(request.getClass()));
    return CompletableFuture.completedFuture(
        ClientCalls.blockingUnaryCall(channel, method, options(), request));
  }

  private CallOptions options() {
    return CallOptions.DEFAULT.withDeadlineAfter(timeout);
  }

  @Override
  public CompletionStage<Response> query(Request request) {
    return send(request);
  }

  @Override
  public CompletionStage<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
    return send(request);
  }

  @Override
  public CompletionStage<UnsafeDestroyRangeResponse> unsafeDestroyRange(
      UnsafeDestroyRangeRequest request) {
    return send(request);
  }

  @Override
  public List<SSTMeta> writeSst(SSTMeta meta, Context context, WriteBatch batch) {
    WriteResponse response =
        upload(
            ImportSSTGrpc.getWriteMethod(),
            WriteRequest.newBuilder().setContext(context).setMeta(meta).build(),
            WriteRequest.newBuilder().setContext(context).setBatch(batch).build());
    requireAccepted(response.hasError(), response);
    return response.getMetasList();
  }

  @Override
  public List<SSTMeta> writeRawSst(SSTMeta meta, RawWriteBatch batch) {
    RawWriteResponse response =
        upload(
            ImportSSTGrpc.getRawWriteMethod(),
            RawWriteRequest.newBuilder().setMeta(meta).build(),
            RawWriteRequest.newBuilder().setBatch(batch).build());
    requireAccepted(response.hasError(), response);
    return response.getMetasList();
  }

  private <Q, R> R upload(MethodDescriptor<Q, R> method, Q header, Q batch) {
    var call = ClientCalls.blockingClientStreamingCall(channel, method, options());
    try {
      call.write(header);
      call.write(batch);
      call.halfClose();
      return Objects.requireNonNull(call.read());
    } catch (StatusException e) {
      throw e.getStatus().asRuntimeException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.asRuntimeException();
    }
  }

  /** A replica rejects an upload if its region epoch differs or its disk is full. */
  private static void requireAccepted(boolean hasError, Message response) {
    if (hasError) {
      throw Status.ABORTED.withDescription(response.toString()).asRuntimeException();
    }
  }

  @Override
  public CompletionStage<Boolean> ingest(Context context, List<SSTMeta> files) {
    MultiIngestRequest request =
        MultiIngestRequest.newBuilder().setContext(context).addAllSsts(files).build();
    return CompletableFuture.completedFuture(
        !ClientCalls.blockingUnaryCall(
                channel, ImportSSTGrpc.getMultiIngestMethod(), options(), request)
            .hasError());
  }

  /** Compacts a table's range of the write CF, which runs the GC compaction filter. */
  void compact(Table table) {
    CompactRequest request =
        CompactRequest.newBuilder()
            .setDb(DB.KV)
            .setCf("write")
            .setFromKey(dataKey(table.range().start()))
            .setToKey(dataKey(table.range().end()))
            .build();
    var _ =
        ClientCalls.blockingUnaryCall(channel, DebugGrpc.getCompactMethod(), options(), request);
  }

  private static ByteString dataKey(byte[] key) {
    return ByteString.copyFrom(KeyCodec.dataKey(KeyCodec.encode(key)));
  }

  @Override
  public <R> R join(CompletionStage<R> call) {
    return call.toCompletableFuture().join();
  }
}
