package io.rutile.bench.copr;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.LeaseGrpc;
import io.rutile.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.rutile.proto.etcdserverpb.LeaseRevokeRequest;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.WatchCreateRequest;
import io.rutile.proto.etcdserverpb.WatchGrpc;
import io.rutile.proto.etcdserverpb.WatchRequest;
import io.rutile.proto.etcdserverpb.WatchResponse;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.QueryRegionRequest;
import io.rutile.proto.pdpb.RequestHeader;

/**
 * Makes the PD calls for {@link TidbCalls}, so that their classes get into the JVM's startup cache.
 * No other training workload makes these calls.
 */
final class TidbPdCalls {
  private static final ByteString KEY = ByteString.copyFromUtf8("/rutile/rehearsal");
  private static final int LEASE_SECONDS = 60;

  private TidbPdCalls() {}

  /** Publishes a watched key under a lease, as TiDB does to announce a new schema. */
  static void publishWatchedKey(Channel pd) throws StatusException, InterruptedException {
    KVGrpc.KVBlockingV2Stub etcd = KVGrpc.newBlockingV2Stub(pd);
    LeaseGrpc.LeaseBlockingV2Stub leases = LeaseGrpc.newBlockingV2Stub(pd);
    long lease =
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build()).getID();
    exchangeOnce(leases.leaseKeepAlive(), LeaseKeepAliveRequest.newBuilder().setID(lease).build());

    BlockingClientCall<WatchRequest, WatchResponse> watch = WatchGrpc.newBlockingV2Stub(pd).watch();
    watch.write(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
            .build());
    watch.read();
    PutRequest put = PutRequest.newBuilder().setKey(KEY).setValue(KEY).setLease(lease).build();
    etcd.put(put);
    watch.read();
    watch.cancel("the key was seen", null);

    etcd.txn(TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put)).build());
    etcd.range(RangeRequest.newBuilder().setKey(KEY).build());
    etcd.deleteRange(DeleteRangeRequest.newBuilder().setKey(KEY).build());
    leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  /** Looks up the region of a key, as TiDB does. */
  static void locate(Channel pd, long clusterId) throws StatusException, InterruptedException {
    exchangeOnce(
        PDGrpc.newBlockingV2Stub(pd).queryRegion(),
        QueryRegionRequest.newBuilder()
            .setHeader(RequestHeader.newBuilder().setClusterId(clusterId))
            .addKeys(KEY)
            .build());
  }

  private static <Q> void exchangeOnce(BlockingClientCall<Q, ?> stream, Q request)
      throws StatusException, InterruptedException {
    stream.write(request);
    stream.read();
    stream.halfClose();
  }
}
