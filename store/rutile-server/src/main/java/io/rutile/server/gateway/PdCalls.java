package io.rutile.server.gateway;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Grpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.LeaseGrpc;
import io.rutile.proto.etcdserverpb.MemberListResponse;
import io.rutile.proto.etcdserverpb.WatchGrpc;
import io.rutile.proto.keyspacepb.KeyspaceGrpc;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metastoragepb.MetaStorageGrpc;
import io.rutile.proto.pdpb.GetAllStoresResponse;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.GetStoreResponse;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.resourcemanager.ResourceManagerGrpc;
import io.rutile.rpc.access.Right;
import io.rutile.rpc.access.RpcRights;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Forwards clients' calls to the PD leader, and substitutes the gateway's address in responses that
 * name servers. It uses the call's {@code :authority}, which is the address that the client dialed,
 * since the gateway cannot know the client's end of a port-forward. Clients see a PD with one
 * member.
 *
 * @param advertised overrides the authority
 */
record PdCalls(Topology topology, @Nullable String advertised) {
  private static final List<ServiceDescriptor> FORWARDED =
      List.of(
          PDGrpc.getServiceDescriptor(),
          KeyspaceGrpc.getServiceDescriptor(),
          MetaStorageGrpc.getServiceDescriptor(),
          ResourceManagerGrpc.getServiceDescriptor(),
          KVGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor());

  private static final Pattern HAS_PORT = Pattern.compile(".{1,255}:\\d{1,5}");

  List<ServerServiceDefinition> services() {
    List<ServerServiceDefinition> services = new ArrayList<>();
    for (ServiceDescriptor descriptor : FORWARDED) {
      var service = ServerServiceDefinition.builder(descriptor.getName());
      descriptor.getMethods().stream()
          .filter(method -> RpcRights.of(method.getFullMethodName()) != Right.CLUSTER)
          .forEach(method -> service.addMethod(define(method)));
      services.add(service.build());
    }
    services.add(
        ServerServiceDefinition.builder(ClusterGrpc.SERVICE_NAME)
            .addMethod(
                defineWithRewrite(ClusterGrpc.getMemberListMethod(), Address::rewriteEtcdMembers))
            .build());
    return services;
  }

  private ServerMethodDefinition<?, ?> define(MethodDescriptor<?, ?> method) {
    return switch (method.getFullMethodName()) {
      case "pdpb.PD/GetMembers" ->
          defineWithRewrite(PDGrpc.getGetMembersMethod(), Address::rewriteMembers);
      case "pdpb.PD/GetStore" ->
          defineWithRewrite(PDGrpc.getGetStoreMethod(), Address::rewriteStore);
      case "pdpb.PD/GetAllStores" ->
          defineWithRewrite(PDGrpc.getGetAllStoresMethod(), Address::rewriteStores);
      default ->
          ServerMethodDefinition.create(
              Messages.opaque(method),
              (call, headers) -> topology.pdLeader().forward(call, headers));
    };
  }

  private <Q, R> ServerMethodDefinition<Q, R> defineWithRewrite(
      MethodDescriptor<Q, R> method, BiFunction<Address, R, R> rewrite) {
    return ServerMethodDefinition.create(
        method,
        (call, headers) -> {
          String authority = advertised == null ? call.getAuthority() : advertised;
          if (authority == null || !HAS_PORT.matcher(authority).matches()) {
            return Messages.reject(
                call,
                Status.FAILED_PRECONDITION,
                "the call's authority \""
                    + authority
                    + "\" is not HOST:PORT; start the gateway with --advertise-addr");
          }
          boolean tls = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null;
          Address address = new Address(authority, (tls ? "https://" : "http://") + authority);
          ServerCall<Q, R> rewritten =
              new SimpleForwardingServerCall<>(call) {
                @Override
                public void sendMessage(R response) {
                  super.sendMessage(rewrite.apply(address, response));
                }
              };
          return topology.pdLeader().forward(rewritten, headers);
        });
  }

  private record Address(String hostPort, String url) {
    GetMembersResponse rewriteMembers(GetMembersResponse response) {
      var result = GetMembersResponse.newBuilder().setHeader(response.getHeader());
      if (response.hasLeader()) {
        Member leader = rewrite(response.getLeader());
        result.addMembers(leader).setLeader(leader).setEtcdLeader(leader);
      } else if (response.getMembersCount() > 0) {
        result.addMembers(rewrite(response.getMembers(0)));
      }
      return result.build();
    }

    MemberListResponse rewriteEtcdMembers(MemberListResponse response) {
      var result = response.toBuilder().clearMembers();
      response.getMembersList().stream()
          .filter(member -> !member.getIsLearner() && !member.getName().isEmpty())
          .limit(1)
          .forEach(member ->
              result.addMembers(
                  member.toBuilder().clearPeerURLs().clearClientURLs().addClientURLs(url)));
      return result.build();
    }

    GetStoreResponse rewriteStore(GetStoreResponse response) {
      return response.hasStore()
          ? response.toBuilder().setStore(rewrite(response.getStore())).build()
          : response;
    }

    GetAllStoresResponse rewriteStores(GetAllStoresResponse response) {
      var result = response.toBuilder().clearStores();
      response.getStoresList().forEach(store -> result.addStores(rewrite(store)));
      return result.build();
    }

    private Member rewrite(Member member) {
      return member.toBuilder().clearPeerUrls().clearClientUrls().addClientUrls(url).build();
    }

    private Store rewrite(Store store) {
      return store.toBuilder()
          .setAddress(hostPort)
          .setPeerAddress(hostPort)
          .setStatusAddress(hostPort)
          .build();
    }
  }
}
