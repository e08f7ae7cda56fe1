package io.rutile.pd.service;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.meta.etcd.ScanLimiter;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.Stored;
import io.rutile.pd.resource.ResourceGroupException;
import io.rutile.pd.resource.ResourceGroups;
import io.rutile.proto.resourcemanager.DeleteResourceGroupRequest;
import io.rutile.proto.resourcemanager.DeleteResourceGroupResponse;
import io.rutile.proto.resourcemanager.GetResourceGroupRequest;
import io.rutile.proto.resourcemanager.GetResourceGroupResponse;
import io.rutile.proto.resourcemanager.GrantedRUTokenBucket;
import io.rutile.proto.resourcemanager.KeyspaceIDValue;
import io.rutile.proto.resourcemanager.ListResourceGroupsRequest;
import io.rutile.proto.resourcemanager.ListResourceGroupsResponse;
import io.rutile.proto.resourcemanager.PutResourceGroupRequest;
import io.rutile.proto.resourcemanager.PutResourceGroupResponse;
import io.rutile.proto.resourcemanager.ResourceGroup;
import io.rutile.proto.resourcemanager.ResourceManagerGrpc;
import io.rutile.proto.resourcemanager.TokenBucketRequest;
import io.rutile.proto.resourcemanager.TokenBucketResponse;
import io.rutile.proto.resourcemanager.TokenBucketsRequest;
import io.rutile.proto.resourcemanager.TokenBucketsResponse;
import io.rutile.rpc.server.RequestResponseStream;
import java.util.List;

/** The service {@code resource_manager.ResourceManager}. Only the leader serves it. */
public final class ResourceManagerService extends ResourceManagerGrpc.ResourceManagerImplBase {
  private static final String SUCCESS = "Success!";

  private final Gate gate;

  public ResourceManagerService(Gate gate) {
    this.gate = gate;
  }

  /**
   * Returns the keyspace ID of a request. Older clients encode keyspace 0 as an empty value, so
   * only an absent value means no keyspace.
   */
  private static long keyspace(boolean present, KeyspaceIDValue value) {
    if (value.hasKeyspaceIdentity()) {
      throw Status.INVALID_ARGUMENT
          .withDescription("keyspace identities (API V3) are not supported")
          .asRuntimeException();
    }
    return present ? Integer.toUnsignedLong(value.getValue()) : ResourceGroups.NO_KEYSPACE;
  }

  private ResourceGroups groups() {
    return gate.leader().resourceGroups();
  }

  @Override
  public void listResourceGroups(
      ListResourceGroupsRequest request, StreamObserver<ListResourceGroupsResponse> out) {
    ScanLimiter.run(() ->
        Gate.reply(
            out,
            () ->
                ListResourceGroupsResponse.newBuilder()
                    .setUnknownFields(
                        Stored.repeated(
                            ListResourceGroupsResponse.GROUPS_FIELD_NUMBER,
                            groups()
                                .encoded(
                                    keyspace(request.hasKeyspaceId(), request.getKeyspaceId()),
                                    request.getWithRuStats())))
                    .build()));
  }

  @Override
  public void getResourceGroup(
      GetResourceGroupRequest request, StreamObserver<GetResourceGroupResponse> out) {
    Gate.reply(
        out,
        () -> {
          ResourceGroup group =
              groups()
                  .get(
                      keyspace(request.hasKeyspaceId(), request.getKeyspaceId()),
                      request.getResourceGroupName(),
                      request.getWithRuStats());
          if (group == null) {
            throw ResourceGroupException.missing(request.getResourceGroupName());
          }
          return GetResourceGroupResponse.newBuilder().setGroup(group).build();
        });
  }

  @Override
  public void addResourceGroup(
      PutResourceGroupRequest request, StreamObserver<PutResourceGroupResponse> out) {
    Gate.reply(
        out,
        () -> {
          groups()
              .add(
                  keyspace(request.getGroup().hasKeyspaceId(), request.getGroup().getKeyspaceId()),
                  request.getGroup());
          return PutResourceGroupResponse.newBuilder().setBody(SUCCESS).build();
        });
  }

  @Override
  public void modifyResourceGroup(
      PutResourceGroupRequest request, StreamObserver<PutResourceGroupResponse> out) {
    Gate.reply(
        out,
        () -> {
          groups()
              .modify(
                  keyspace(request.getGroup().hasKeyspaceId(), request.getGroup().getKeyspaceId()),
                  request.getGroup());
          return PutResourceGroupResponse.newBuilder().setBody(SUCCESS).build();
        });
  }

  @Override
  public void deleteResourceGroup(
      DeleteResourceGroupRequest request, StreamObserver<DeleteResourceGroupResponse> out) {
    Gate.reply(
        out,
        () -> {
          groups()
              .delete(
                  keyspace(request.hasKeyspaceId(), request.getKeyspaceId()),
                  request.getResourceGroupName());
          return DeleteResourceGroupResponse.newBuilder().setBody(SUCCESS).build();
        });
  }

  @Override
  public StreamObserver<TokenBucketsRequest> acquireTokenBuckets(
      StreamObserver<TokenBucketsResponse> out) {
    return new RequestResponseStream<>(out, this::acquire, Gate::status);
  }

  /**
   * Grants tokens. As in TiKV's PD, unknown groups are omitted from the response, and the client
   * then runs without a limit.
   */
  private TokenBucketsResponse acquire(TokenBucketsRequest request) {
    LeaderSession session = gate.leader();
    TokenBucketsResponse.Builder response = TokenBucketsResponse.newBuilder();
    for (TokenBucketRequest bucketRequest : request.getRequestsList()) {
      List<GrantedRUTokenBucket> granted =
          session
              .resourceGroups()
              .acquire(
                  keyspace(bucketRequest.hasKeyspaceId(), bucketRequest.getKeyspaceId()),
                  bucketRequest,
                  request.getClientUniqueId(),
                  request.getTargetRequestPeriodMs());
      if (granted != null) {
        response.addResponses(
            TokenBucketResponse.newBuilder()
                .setResourceGroupName(bucketRequest.getResourceGroupName())
                .setKeyspaceId(bucketRequest.getKeyspaceId())
                .addAllGrantedRUTokens(granted));
      }
    }
    return response.build();
  }
}
