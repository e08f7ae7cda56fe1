package io.rutile.pd.takeover;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.rutile.meta.KeyRanges;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStoreException;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.proto.etcdserverpb.Compare;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.LeaseGrpc;
import io.rutile.proto.etcdserverpb.LeaseRevokeRequest;
import io.rutile.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RangeResponse;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.ScanRegionsRequest;
import io.rutile.proto.pdpb.ScanRegionsResponse;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/**
 * A client of the TiKV PD that is being taken over, and of its embedded etcd. Used by one thread.
 */
public final class OldPd implements AutoCloseable {
  private static final long CALL_TIMEOUT_SECONDS = 10;
  private static final int PAGE_ITEMS = 1024;
  private static final int PAGE_BYTES = 16 << 20;

  /** The member name in the leader key while the old members are fenced off. */
  private static final String SUCCESSOR = "rutile";

  private final ChannelPool channels;
  private final String url;
  private final String leaderUrl;
  private final long clusterId;
  private int pageItems = PAGE_ITEMS;

  private OldPd(ChannelPool channels, String url, GetMembersResponse members) {
    this.channels = channels;
    this.url = url;
    this.clusterId = members.getHeader().getClusterId();
    this.leaderUrl =
        members.getLeader().getClientUrlsCount() > 0 ? members.getLeader().getClientUrls(0) : url;
  }

  /**
   * @throws MetaStoreException if no URL responds as a PD
   */
  public static OldPd connect(ChannelOptions options, List<String> urls) {
    ChannelPool channels = new ChannelPool(options);
    String failure = "no address of the old PD was given";
    for (String url : urls) {
      try {
        GetMembersResponse members =
            ClientCalls.blockingUnaryCall(
                channels.channel(url),
                PDGrpc.getGetMembersMethod(),
                deadline(),
                GetMembersRequest.getDefaultInstance());
        if (members.getHeader().getClusterId() != 0) {
          return new OldPd(channels, url, members);
        }
        failure = url + " has no cluster";
      } catch (StatusRuntimeException e) {
        failure = url + " is unreachable: " + reason(e);
      }
    }
    channels.close();
    throw takeoverError(failure);
  }

  public long clusterId() {
    return clusterId;
  }

  /** Scans all regions of the old PD. */
  List<Region> regions(SizeLimit limit) {
    MetaPaths paths = new MetaPaths(clusterId);
    List<Region> regions = new ArrayList<>();
    ByteString from = ByteString.EMPTY;
    while (true) {
      ByteString start = from;
      ScanRegionsResponse page =
          page(
              leaderUrl,
              PDGrpc.getScanRegionsMethod(),
              items ->
                  ScanRegionsRequest.newBuilder()
                      .setHeader(RequestHeader.newBuilder().setClusterId(clusterId))
                      .setStartKey(start)
                      .setLimit(items)
                      .build());
      if (page.getHeader().hasError()) {
        throw takeoverError("failed to scan the old PD's regions: " + page.getHeader().getError());
      }
      for (Region region : page.getRegionMetasList()) {
        limit.addRegion(
            KeyValue.newBuilder()
                .setKey(MetaKv.key(paths.region(region.getId())))
                .setValue(region.toByteString())
                .build());
        regions.add(region);
      }
      ByteString end =
          page.getRegionMetasCount() == 0
              ? ByteString.EMPTY
              : page.getRegionMetas(page.getRegionMetasCount() - 1).getEndKey();
      if (end.isEmpty()) {
        return regions;
      }
      from = end;
    }
  }

  private ByteString leaderKey() {
    return MetaKv.key("/pd/" + Long.toUnsignedString(clusterId) + "/leader");
  }

  /**
   * Takes the leader key, so that none of the old members can become leader.
   *
   * @param successor the new PD's URL
   * @return the seconds after which the old leader is guaranteed to have stopped
   */
  public long depose(String successor) {
    requireNoMicroservices();
    RangeResponse found = range(leaderKey(), ByteString.EMPTY, 0);
    if (found.getKvsCount() == 0) {
      throw takeoverError("the old PD has no leader");
    }
    KeyValue leader = found.getKvs(0);
    long lease = leader.getLease();
    long seconds =
        lease == 0
            ? 0
            : call(
                    url,
                    LeaseGrpc.getLeaseTimeToLiveMethod(),
                    LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
                .getGrantedTTL();
    Member owner =
        Member.newBuilder()
            .setName(SUCCESSOR)
            .setMemberId(1)
            .addClientUrls(successor)
            .addPeerUrls(successor)
            .build();
    TxnRequest takeLeaderKey =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(leaderKey())
                    .setTarget(Compare.CompareTarget.MOD)
                    .setResult(Compare.CompareResult.EQUAL)
                    .setModRevision(leader.getModRevision()))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestPut(
                        PutRequest.newBuilder().setKey(leaderKey()).setValue(owner.toByteString())))
            .build();
    boolean taken;
    try {
      taken = call(url, KVGrpc.getTxnMethod(), takeLeaderKey).getSucceeded();
      if (taken && lease != 0) {
        call(
            url,
            LeaseGrpc.getLeaseRevokeMethod(),
            LeaseRevokeRequest.newBuilder().setID(lease).build());
      }
    } catch (MetaStoreException e) {
      // A failed transaction may have committed, or lost to another takeover.
      if (range(leaderKey(), ByteString.EMPTY, 0).getKvsList().stream()
          .anyMatch(pair -> pair.getValue().equals(owner.toByteString()))) {
        reinstate();
      }
      throw e;
    }
    if (!taken) {
      throw takeoverError("the old PD's leader has changed; try again");
    }
    return seconds;
  }

  /** Rejects a PD in microservice mode, which stores the TSO window elsewhere. */
  private void requireNoMicroservices() {
    ByteString services = MetaKv.key("/ms/" + Long.toUnsignedString(clusterId) + "/");
    if (range(services, KeyRanges.prefixEnd(services), 1).getKvsCount() > 0) {
      throw takeoverError("the old PD runs as microservices, which cannot be taken over");
    }
  }

  /** Whether {@link #depose} is in effect. */
  boolean isDeposed() {
    RangeResponse found = range(leaderKey(), ByteString.EMPTY, 0);
    return found.getKvsCount() > 0 && isSuccessor(found.getKvs(0));
  }

  /**
   * Undoes {@link #depose}, so that the old members elect a leader. Returns whether it was in
   * effect.
   */
  public boolean reinstate() {
    if (!isDeposed()) {
      return false;
    }
    call(
        url,
        KVGrpc.getDeleteRangeMethod(),
        DeleteRangeRequest.newBuilder().setKey(leaderKey()).build());
    return true;
  }

  private static boolean isSuccessor(KeyValue leader) {
    try {
      return Member.parseFrom(leader.getValue()).getName().equals(SUCCESSOR);
    } catch (com.google.protobuf.InvalidProtocolBufferException e) {
      return false;
    }
  }

  /** Reads all etcd keys at one revision, except leased keys and outdated copies of regions. */
  List<KeyValue> readAllKeys(SizeLimit limit) {
    ByteString regions = MetaKv.key(new MetaPaths(clusterId).regionPrefix());
    ByteString zero = ByteString.copyFrom(new byte[1]);
    RangeRequest.Builder next =
        RangeRequest.newBuilder().setKey(zero).setRangeEnd(KeyRanges.UNBOUNDED_END);
    List<KeyValue> pairs = new ArrayList<>();
    while (true) {
      RangeResponse page =
          page(url, KVGrpc.getRangeMethod(), items -> next.setLimit(items).build());
      for (KeyValue pair : page.getKvsList()) {
        if (pair.getLease() == 0 && !pair.getKey().startsWith(regions)) {
          limit.addKey(pair);
          pairs.add(pair);
        }
      }
      if (!page.getMore()) {
        return pairs;
      }
      if (next.getRevision() == 0) {
        next.setRevision(page.getHeader().getRevision());
      }
      next.setKey(page.getKvsList().getLast().getKey().concat(zero));
    }
  }

  /**
   * Fetches one page. A request can limit only the number of items, so an oversized page is retried
   * with fewer.
   */
  private <Q, R extends MessageLite> R page(
      String address, MethodDescriptor<Q, R> method, IntFunction<Q> request) {
    while (true) {
      try {
        R page =
            ClientCalls.blockingUnaryCall(
                channels.channel(address),
                method,
                deadline().withMaxInboundMessageSize(PAGE_BYTES),
                request.apply(pageItems));
        if (page.getSerializedSize() < PAGE_BYTES / 4) {
          pageItems = Math.min(2 * pageItems, PAGE_ITEMS);
        }
        return page;
      } catch (StatusRuntimeException e) {
        if (e.getStatus().getCode() != Status.Code.RESOURCE_EXHAUSTED || pageItems == 1) {
          throw rejected(address, e);
        }
        pageItems /= 2;
      }
    }
  }

  private RangeResponse range(ByteString from, ByteString to, long limit) {
    return call(
        url,
        KVGrpc.getRangeMethod(),
        RangeRequest.newBuilder().setKey(from).setRangeEnd(to).setLimit(limit).build());
  }

  private <Q, R> R call(String address, MethodDescriptor<Q, R> method, Q request) {
    try {
      return ClientCalls.blockingUnaryCall(channels.channel(address), method, deadline(), request);
    } catch (StatusRuntimeException e) {
      throw rejected(address, e);
    }
  }

  private static MetaStoreException rejected(String address, StatusRuntimeException failure) {
    return takeoverError("the old PD at " + address + " rejected the request: " + reason(failure));
  }

  /** Formats a failure for the administrator, without the stack trace that the status prints. */
  private static String reason(StatusRuntimeException failure) {
    Status status = failure.getStatus();
    Throwable cause = status.getCause();
    return status.getCode() + ": " + (cause == null ? status.getDescription() : cause.getMessage());
  }

  private static CallOptions deadline() {
    return CallOptions.DEFAULT.withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private static MetaStoreException takeoverError(String text) {
    return new MetaStoreException(MetaStoreException.Kind.MEMBER, text);
  }

  @Override
  public void close() {
    channels.close();
  }
}
