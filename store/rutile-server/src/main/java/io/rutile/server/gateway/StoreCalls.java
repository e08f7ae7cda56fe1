package io.rutile.server.gateway;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.proto.tikvpb.TikvpbProto;
import io.rutile.rpc.access.Right;
import io.rutile.rpc.access.RpcRights;
import io.rutile.rpc.channel.IdentityCheck;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Forwards the calls that are addressed to a store. Requests are routed by the peer in their
 * context, and CDC streams by the store ID header that Rutile's client sends. Runs on the event
 * loop.
 */
record StoreCalls(Topology topology, MemoryQuota quota, Executor loop) {
  static final String NO_STORE_MESSAGE = "the gateway cannot route a request that names no store";
  static final String QUOTA_EXCEEDED_MESSAGE =
      "the gateway's memory for this store's requests is full (RUTILE_HEAP); retry later";

  /**
   * These RPCs get a transport error even if the request was not sent. The Rust client judges a
   * commit by its last attempt alone, so a region error would hide that an earlier attempt has an
   * unknown outcome.
   */
  private static final Set<String> COMMIT_POINT_RPCS = Set.of("KvPrewrite", "KvCommit");

  List<ServerServiceDefinition> services() {
    var tikv = ServerServiceDefinition.builder(TikvGrpc.SERVICE_NAME);
    var schemas = TikvpbProto.getDescriptor().findServiceByName("Tikv");
    for (MethodDescriptor<?, ?> method : TikvGrpc.getServiceDescriptor().getMethods()) {
      var schema = schemas.findMethodByName(method.getBareMethodName());
      if (method.getType().clientSendsOneMessage()
          && schema.getInputType().findFieldByName("context") != null
          && RpcRights.of(method.getFullMethodName()) != Right.CLUSTER) {
        tikv.addMethod(
            Messages.opaque(method),
            (call, headers) -> {
              call.request(1);
              return new SingleRequest(call, headers, schema);
            });
      }
    }
    tikv.addMethod(
        Messages.opaque(TikvGrpc.getBatchCommandsMethod()),
        (call, headers) -> new BatchSplitter(call, headers, topology, quota, loop).start());
    return List.of(
        tikv.build(),
        ServerServiceDefinition.builder(ChangeDataGrpc.SERVICE_NAME)
            .addMethod(Messages.opaque(ChangeDataGrpc.getEventFeedV2Method()), this::startFeed)
            .build());
  }

  private ServerCall.Listener<byte[]> startFeed(ServerCall<byte[], byte[]> call, Metadata headers) {
    long storeId;
    try {
      storeId = Long.parseUnsignedLong(String.valueOf(headers.get(IdentityCheck.STORE)));
    } catch (NumberFormatException e) {
      return Messages.reject(call, Status.INVALID_ARGUMENT, NO_STORE_MESSAGE);
    }
    Backend store = topology.store(storeId);
    return store == null
        ? Messages.reject(call, Status.UNAVAILABLE, topology.unreachableMessage(storeId))
        : store.forward(call, headers);
  }

  /** Starts the upstream call when the request has arrived. */
  private final class SingleRequest extends ForwardingServerCallListener<byte[]> {
    private final ServerCall<byte[], byte[]> call;
    private final Metadata headers;
    private final Descriptors.MethodDescriptor schema;
    private ServerCall.Listener<byte[]> upstream = new ServerCall.Listener<>() {};
    private Runnable release = () -> {};
    private boolean received;

    SingleRequest(
        ServerCall<byte[], byte[]> call, Metadata headers, Descriptors.MethodDescriptor schema) {
      this.call = call;
      this.headers = headers;
      this.schema = schema;
    }

    @Override
    protected ServerCall.Listener<byte[]> delegate() {
      return upstream;
    }

    @Override
    public void onMessage(byte[] request) {
      if (!received) {
        received = true;
        route(request);
        upstream.onMessage(request);
        upstream.onHalfClose();
      }
    }

    @Override
    public void onHalfClose() {
      if (!received) {
        route(new byte[0]);
      }
    }

    @Override
    public void onCancel() {
      release.run();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      release.run();
      super.onComplete();
    }

    private void route(byte[] request) {
      long storeId = Messages.storeId(CodedInputStream.newInstance(request));
      if (storeId == 0) {
        upstream = Messages.reject(call, Status.INVALID_ARGUMENT, NO_STORE_MESSAGE);
        return;
      }
      Backend store = topology.store(storeId);
      if (store == null) {
        rejectUnsent(storeId);
        return;
      }
      // The server has charged the request to the quota, until the call ends.
      int bytes = request.length;
      if (!MemoryQuota.fitsFairShare(
          store.usedBytes, bytes, quota.limitBytes() - quota.usedBytes() + bytes)) {
        upstream = Messages.reject(call, Status.RESOURCE_EXHAUSTED, QUOTA_EXCEEDED_MESSAGE);
        return;
      }
      store.usedBytes += bytes;
      release = () -> store.usedBytes -= bytes;
      ServerCall<byte[], byte[]> wrappedCall =
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
              if (Backend.wasNotDelivered(status)) {
                rejectUnsent(storeId);
              } else {
                super.close(status, trailers);
              }
            }
          };
      upstream = store.forward(wrappedCall, headers);
    }

    private void rejectUnsent(long storeId) {
      String reason = topology.unreachableMessage(storeId);
      Message response = Messages.withError(schema.getOutputType(), Messages.notLeader(reason));
      if (response == null || COMMIT_POINT_RPCS.contains(schema.getName())) {
        call.close(Status.UNAVAILABLE.withDescription(reason), new Metadata());
      } else {
        call.sendHeaders(new Metadata());
        call.sendMessage(response.toByteArray());
        call.close(Status.OK, new Metadata());
      }
    }
  }
}
