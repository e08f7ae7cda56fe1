package io.rutile.client.pd;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.pdpb.AllocIDRequest;
import io.rutile.proto.pdpb.AllocIDResponse;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.BootstrapResponse;
import io.rutile.proto.pdpb.Error;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.GCSafePointV2;
import io.rutile.proto.pdpb.GetAllGCSafePointV2Request;
import io.rutile.proto.pdpb.GetAllGCSafePointV2Response;
import io.rutile.proto.pdpb.GetGCSafePointRequest;
import io.rutile.proto.pdpb.GetGCSafePointResponse;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.proto.pdpb.Timestamp;
import io.rutile.proto.pdpb.TsoRequest;
import io.rutile.proto.pdpb.TsoResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A fake PD cluster on real sockets. Its members share their state, and one of them is the leader.
 */
final class FakePd implements AutoCloseable {
  static final long CLUSTER_ID = 77;

  final AtomicLong timestamp = new AtomicLong(1000L << 18);
  final AtomicLong ids = new AtomicLong();
  final AtomicInteger tsoRequests = new AtomicInteger();
  final AtomicInteger discoveries = new AtomicInteger();
  final List<RegionHeartbeatRequest> heartbeats = new CopyOnWriteArrayList<>();
  private final List<Server> servers = new ArrayList<>();
  private final List<String> endpoints;
  private final List<StreamObserver<TsoResponse>> tsoStreams = new CopyOnWriteArrayList<>();
  private volatile int leader;
  private volatile boolean leaderKnown = true;
  private volatile boolean clusterKnown = true;
  private volatile boolean leaderFrozen;
  private volatile int memberCount;
  private volatile Runnable delayedResponse = () -> {};

  FakePd(int members) throws IOException {
    memberCount = members;
    for (int i = 0; i < members; i++) {
      servers.add(
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .addService(new Service(i))
              .build()
              .start());
    }
    endpoints = servers.stream().map(server -> "127.0.0.1:" + server.getPort()).toList();
  }

  List<String> endpoints() {
    return endpoints;
  }

  /** Moves leadership and breaks the streams to the old leader. */
  void transferLeader(int member) {
    leader = member;
    for (StreamObserver<TsoResponse> stream : tsoStreams) {
      stream.onError(Status.UNAVAILABLE.withDescription("not leader").asRuntimeException());
    }
    tsoStreams.clear();
  }

  /** Makes the leader accept TSO requests without responding, like a frozen process. */
  void freezeLeader() {
    leaderFrozen = true;
  }

  /** Makes the frozen leader answer its last request. */
  void unfreezeLeader() {
    leaderFrozen = false;
    delayedResponse.run();
  }

  private void respond(StreamObserver<TsoResponse> responses, TsoRequest request) {
    long last = timestamp.addAndGet(request.getCount());
    responses.onNext(
        TsoResponse.newBuilder()
            .setHeader(header())
            .setCount(request.getCount())
            .setTimestamp(
                Timestamp.newBuilder().setPhysical(last >> 18).setLogical(last & ((1 << 18) - 1)))
            .build());
  }

  /** Moves leadership without breaking the streams to the frozen old leader. */
  void electNewLeader(int member) {
    leader = member;
    leaderFrozen = false;
  }

  /** Stops the leader. The other members still report it as the leader. */
  void stopLeader() {
    servers.get(leader).shutdownNow();
  }

  /** Limits the cluster to its first {@code members} members. */
  void setMemberCount(int members) {
    memberCount = members;
  }

  void hideLeader(boolean hidden) {
    leaderKnown = !hidden;
  }

  /** Omits the cluster ID from responses, as members do just after they start. */
  void hideClusterId(boolean hidden) {
    clusterKnown = !hidden;
  }

  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
  }

  private static ResponseHeader header() {
    return ResponseHeader.newBuilder().setClusterId(CLUSTER_ID).build();
  }

  private final class Service extends PDGrpc.PDImplBase {
    private final int self;

    Service(int self) {
      this.self = self;
    }

    @Override
    public void getMembers(
        GetMembersRequest request, StreamObserver<GetMembersResponse> responses) {
      discoveries.incrementAndGet();
      GetMembersResponse.Builder response = GetMembersResponse.newBuilder();
      if (clusterKnown) {
        response.setHeader(header());
      }
      for (String endpoint : endpoints().subList(0, memberCount)) {
        response.addMembers(Member.newBuilder().addClientUrls("http://" + endpoint));
      }
      if (leaderKnown) {
        response.setLeader(response.getMembers(leader));
      }
      responses.onNext(response.build());
      responses.onCompleted();
    }

    @Override
    public StreamObserver<TsoRequest> tso(StreamObserver<TsoResponse> responses) {
      if (self != leader) {
        responses.onError(Status.UNAVAILABLE.withDescription("not leader").asRuntimeException());
        return new NoOpObserver<>();
      }
      tsoStreams.add(responses);
      return new NoOpObserver<>() {
        @Override
        public void onNext(TsoRequest request) {
          tsoRequests.incrementAndGet();
          if (leaderFrozen) {
            delayedResponse = () -> respond(responses, request);
          } else {
            respond(responses, request);
          }
        }
      };
    }

    @Override
    public void allocID(AllocIDRequest request, StreamObserver<AllocIDResponse> responses) {
      if (self != leader) {
        responses.onError(Status.UNAVAILABLE.withDescription("not leader").asRuntimeException());
        return;
      }
      responses.onNext(
          AllocIDResponse.newBuilder()
              .setHeader(header())
              .setId(ids.addAndGet(request.getCount()))
              .build());
      responses.onCompleted();
    }

    @Override
    public void getGCSafePoint(
        GetGCSafePointRequest request, StreamObserver<GetGCSafePointResponse> responses) {
      responses.onNext(
          GetGCSafePointResponse.newBuilder().setHeader(header()).setSafePoint(40).build());
      responses.onCompleted();
    }

    @Override
    public void getAllGCSafePointV2(
        GetAllGCSafePointV2Request request, StreamObserver<GetAllGCSafePointV2Response> responses) {
      responses.onNext(
          GetAllGCSafePointV2Response.newBuilder()
              .setHeader(header())
              .addGcSafePoints(GCSafePointV2.newBuilder().setKeyspaceId(5).setGcSafePoint(41))
              .build());
      responses.onCompleted();
    }

    @Override
    public void bootstrap(BootstrapRequest request, StreamObserver<BootstrapResponse> responses) {
      responses.onNext(
          BootstrapResponse.newBuilder()
              .setHeader(
                  header().toBuilder()
                      .setError(
                          Error.newBuilder()
                              .setType(ErrorType.ALREADY_BOOTSTRAPPED)
                              .setMessage("cluster is already bootstrapped")))
              .build());
      responses.onCompleted();
    }

    @Override
    public StreamObserver<RegionHeartbeatRequest> regionHeartbeat(
        StreamObserver<RegionHeartbeatResponse> responses) {
      return new NoOpObserver<>() {
        @Override
        public void onNext(RegionHeartbeatRequest request) {
          heartbeats.add(request);
          responses.onNext(
              RegionHeartbeatResponse.newBuilder()
                  .setHeader(header())
                  .setRegionId(request.getRegion().getId())
                  .build());
        }
      };
    }
  }

  private static class NoOpObserver<T> implements StreamObserver<T> {
    @Override
    public void onNext(T message) {}

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
