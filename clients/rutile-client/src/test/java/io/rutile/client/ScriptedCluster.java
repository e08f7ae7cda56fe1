package io.rutile.client;

import io.grpc.Attributes;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.RawScanResponse;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.GCState;
import io.rutile.proto.pdpb.GetGCStateRequest;
import io.rutile.proto.pdpb.GetGCStateResponse;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.GetRegionRequest;
import io.rutile.proto.pdpb.GetRegionResponse;
import io.rutile.proto.pdpb.GetStoreRequest;
import io.rutile.proto.pdpb.GetStoreResponse;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.proto.pdpb.Timestamp;
import io.rutile.proto.pdpb.TsoRequest;
import io.rutile.proto.pdpb.TsoResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.IdentityCheck;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A fake PD and two stores that host one region, all on one port. The test scripts the response to
 * each command.
 */
final class ScriptedCluster implements AutoCloseable {
  static final Peer FIRST = Peer.newBuilder().setId(11).setStoreId(1).build();
  static final Peer SECOND = Peer.newBuilder().setId(12).setStoreId(2).build();

  final List<Request> received = new CopyOnWriteArrayList<>();
  final AtomicInteger messages = new AtomicInteger();
  final AtomicInteger regionLookups = new AtomicInteger();
  final List<Long> storeLookups = new CopyOnWriteArrayList<>();
  volatile boolean failsLookups;
  volatile Peer leader = FIRST;
  volatile long safePoint;
  final AtomicInteger connections = new AtomicInteger();
  volatile long storeId;

  /**
   * Returns each command's response. A future that never completes simulates a frozen store, and a
   * failed future ends the stream.
   */
  volatile Function<Request, CompletableFuture<Response.Builder>> script;

  private final AtomicLong physical = new AtomicLong(1_000_000);
  private final Server server;

  ScriptedCluster() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Pd())
            .addService(new Stores())
            .intercept(new IdentityCheck(() -> 7, () -> storeId))
            .addTransportFilter(
                new ServerTransportFilter() {
                  @Override
                  public Attributes transportReady(Attributes attributes) {
                    connections.incrementAndGet();
                    return attributes;
                  }
                })
            .build()
            .start();
  }

  String address() {
    return "127.0.0.1:" + server.getPort();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }

  private static <A> void reply(StreamObserver<A> call, A response) {
    call.onNext(response);
    call.onCompleted();
  }

  private static <Q> StreamObserver<Q> observer(Consumer<Q> handler) {
    return new StreamObserver<>() {
      @Override
      public void onNext(Q request) {
        handler.accept(request);
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {}
    };
  }

  private final class Stores extends TikvGrpc.TikvImplBase {
    @Override
    public void rawScan(RawScanRequest scan, StreamObserver<RawScanResponse> call) {
      Request request = Request.newBuilder().setRawScan(scan).build();
      received.add(request);
      reply(call, script.apply(request).join().getRawScan());
    }

    @Override
    public StreamObserver<BatchCommandsRequest> batchCommands(
        StreamObserver<BatchCommandsResponse> stream) {
      return observer(message -> {
        messages.incrementAndGet();
        for (int i = 0; i < message.getRequestsCount(); i++) {
          BatchCommandsResponse.Builder batchResponse =
              BatchCommandsResponse.newBuilder().addRequestIds(message.getRequestIds(i));
          received.add(message.getRequests(i));
          script
              .apply(message.getRequests(i))
              .whenComplete((response, failure) -> {
                synchronized (stream) {
                  if (failure == null) {
                    stream.onNext(batchResponse.addResponses(response).build());
                  } else {
                    stream.onError(failure);
                  }
                }
              });
        }
      });
    }
  }

  private final class Pd extends PDGrpc.PDImplBase {
    @Override
    public void getMembers(GetMembersRequest request, StreamObserver<GetMembersResponse> call) {
      Member self = Member.newBuilder().addClientUrls("http://" + address()).build();
      ResponseHeader header = ResponseHeader.newBuilder().setClusterId(7).build();
      reply(
          call,
          GetMembersResponse.newBuilder()
              .setHeader(header)
              .addMembers(self)
              .setLeader(self)
              .build());
    }

    @Override
    public StreamObserver<TsoRequest> tso(StreamObserver<TsoResponse> stream) {
      return observer(request -> {
        Timestamp.Builder last =
            Timestamp.newBuilder()
                .setPhysical(physical.incrementAndGet())
                .setLogical(request.getCount());
        stream.onNext(
            TsoResponse.newBuilder().setCount(request.getCount()).setTimestamp(last).build());
      });
    }

    @Override
    public void getRegion(GetRegionRequest request, StreamObserver<GetRegionResponse> call) {
      regionLookups.incrementAndGet();
      if (failsLookups) {
        call.onError(Status.UNAVAILABLE.asRuntimeException());
        return;
      }
      Region.Builder region = Region.newBuilder().setId(3).addPeers(FIRST).addPeers(SECOND);
      reply(call, GetRegionResponse.newBuilder().setRegion(region).setLeader(leader).build());
    }

    @Override
    public void getStore(GetStoreRequest request, StreamObserver<GetStoreResponse> call) {
      boolean fails = failsLookups;
      storeLookups.add(request.getStoreId());
      if (fails) {
        call.onError(Status.UNAVAILABLE.asRuntimeException());
        return;
      }
      reply(
          call,
          GetStoreResponse.newBuilder().setStore(Store.newBuilder().setAddress(address())).build());
    }

    @Override
    public void getGCState(GetGCStateRequest request, StreamObserver<GetGCStateResponse> call) {
      GCState.Builder state = GCState.newBuilder().setGcSafePoint(safePoint);
      reply(call, GetGCStateResponse.newBuilder().setGcState(state).build());
    }
  }
}
