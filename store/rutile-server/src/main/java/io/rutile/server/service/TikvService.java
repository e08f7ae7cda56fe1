package io.rutile.server.service;

import com.google.protobuf.Message;
import io.grpc.BindableService;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.Async;
import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.proto.kvrpcpb.CheckLeaderResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetHealthFeedbackRequest;
import io.rutile.proto.kvrpcpb.GetHealthFeedbackResponse;
import io.rutile.proto.kvrpcpb.StoreSafeTSRequest;
import io.rutile.proto.kvrpcpb.StoreSafeTSResponse;
import io.rutile.proto.raftserverpb.Done;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.SnapshotChunk;
import io.rutile.proto.tikvpb.BatchRaftMessage;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.server.RequestReservation;
import io.rutile.rpc.server.ServiceMethods;
import io.rutile.rpc.server.UnsentResponses;
import io.rutile.store.transport.RaftFrames;
import io.rutile.txn.request.RequestScope;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@code tikvpb.Tikv} service: the data requests in {@link Commands}, and the methods of this
 * class. All other methods return UNIMPLEMENTED. {@link BatchFrame} and {@link BatchResponse}
 * decode and encode BatchCommands.
 *
 * <p>Threads: methods are called on the transport's event loops and never block. The response to a
 * unary read is written by the thread that finished the read. The response to a write is written by
 * the event loop, so that apply threads spend no time on it.
 */
public final class TikvService implements TikvGrpc.AsyncService, BindableService {
  private final Storage storage;
  private final Commands commands;
  private final RaftRpcs raft;
  private final ServiceContext context;

  TikvService(
      Storage storage,
      CoprocessorCall coprocessorCall,
      SplitRpc split,
      RaftRpcs raft,
      ServiceContext context) {
    this.storage = storage;
    this.commands = new Commands(storage, coprocessorCall, split, context.metrics());
    this.raft = raft;
    this.context = context;
  }

  @Override
  public ServerServiceDefinition bindService() {
    List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
    commands.all().forEach(command -> methods.add(unary(command)));
    methods.add(
        ServerMethodDefinition.create(
            TikvGrpc.getBatchCommandsMethod().toBuilder(
                    WireMarshallers.frames(context.memory()), WireMarshallers.RESPONSES)
                .build(),
            JavaClients.detect(
                ServerCalls.asyncBidiStreamingCall(
                    call -> batchCommands((ServerCallStreamObserver<BatchResponse>) call)))));
    methods.add(
        ServerMethodDefinition.create(
            RaftFrames.METHOD, ServerCalls.asyncClientStreamingCall(this::batchRaft)));
    return ServiceMethods.replace(
        TikvGrpc.bindService(this), methods.toArray(new ServerMethodDefinition<?, ?>[0]));
  }

  private <Q extends Message, R> ServerMethodDefinition<Q, R> unary(Command<Q, R> command) {
    return ServerMethodDefinition.create(
        command.method(),
        ServerCalls.asyncUnaryCall((request, call) -> serve(command, request, call)));
  }

  private StreamObserver<BatchFrame> batchCommands(ServerCallStreamObserver<BatchResponse> call) {
    return new BatchCommandsStream(call, storage, commands, context);
  }

  @Override
  public void coprocessorStream(
      io.rutile.proto.coprocessor.Request request,
      StreamObserver<io.rutile.proto.coprocessor.Response> call) {
    Status rejection = context.cluster().check(request.getContext());
    if (rejection != null) {
      call.onError(rejection.asRuntimeException());
      return;
    }
    new CoprocessorStreamCall(
            commands.coprocessor,
            request,
            (ServerCallStreamObserver<io.rutile.proto.coprocessor.Response>) call,
            UnsentResponses.ofCurrentCall(context.memory()))
        .sendNext();
  }

  @Override
  public StreamObserver<RaftMessage> raft(StreamObserver<Done> call) {
    return raft.raft(call);
  }

  @Override
  public StreamObserver<BatchRaftMessage> batchRaft(StreamObserver<Done> call) {
    return raft.batchRaft(call);
  }

  @Override
  public StreamObserver<SnapshotChunk> snapshot(StreamObserver<Done> call) {
    return raft.snapshot(call);
  }

  @Override
  public void getHealthFeedback(
      GetHealthFeedbackRequest request, StreamObserver<GetHealthFeedbackResponse> call) {
    Status rejection = context.cluster().check(request.getContext());
    if (rejection != null) {
      call.onError(rejection.asRuntimeException());
      return;
    }
    call.onNext(
        GetHealthFeedbackResponse.newBuilder().setHealthFeedback(context.health().next()).build());
    call.onCompleted();
  }

  @Override
  public void checkLeader(CheckLeaderRequest request, StreamObserver<CheckLeaderResponse> call) {
    raft.serveOffEventLoop(call, () -> raft.checkLeader(request));
  }

  @Override
  public void getStoreSafeTS(StoreSafeTSRequest request, StreamObserver<StoreSafeTSResponse> call) {
    raft.serveOffEventLoop(call, () -> raft.storeSafeTs(request));
  }

  private <Q extends Message, R> void serve(
      Command<Q, R> command, Q request, StreamObserver<R> call) {
    long beginNanos = context.clock().monotonicNanos();
    Status rejection = context.cluster().check(command.contextOf(request));
    if (rejection != null) {
      call.onError(rejection.asRuntimeException());
      return;
    }
    ServerCallStreamObserver<R> client = (ServerCallStreamObserver<R>) call;
    // With a cancel handler, a response to a cancelled call is dropped instead of throwing.
    client.setOnCancelHandler(() -> {});
    RequestScope.run(
        client::isCancelled,
        UnsentResponses.ofCurrentCall(context.memory())::isOverShare,
        context.inlineLoop().get(),
        () -> serve(command, request, call, beginNanos));
  }

  private <Q extends Message, R> void serve(
      Command<Q, R> command, Q request, StreamObserver<R> call, long beginNanos) {
    Context requestContext = command.contextOf(request);
    CompletionStage<R> result = command.start(request);
    RequestReservation reservation = RequestReservation.ofCurrentCall();
    reservation.retain();
    BiConsumer<@Nullable R, @Nullable Throwable> finish =
        (response, failure) -> {
          reservation.release();
          respond(command, requestContext, beginNanos, response, failure, call);
        };
    if (command.isWrite()) {
      Async.whenCompleteAsync(result, finish, context.eventLoop().get());
    } else {
      Async.whenComplete(result, finish);
    }
  }

  private <R> void respond(
      Command<?, R> command,
      Context requestContext,
      long beginNanos,
      @Nullable R response,
      @Nullable Throwable failure,
      StreamObserver<R> call) {
    command.metrics().record(beginNanos, requestContext, failure);
    R reply =
        failure == null && response != null
            ? response
            : command.errorResponse(
                failure == null ? new IllegalStateException("no response") : failure);
    Status undetermined = command.transportError(reply);
    if (undetermined != null) {
      call.onError(undetermined.asRuntimeException());
      return;
    }
    call.onNext(reply);
    call.onCompleted();
  }
}
