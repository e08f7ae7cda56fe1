package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rutile.pd.config.PdFile;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.LeaseGrpc;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.pdpb.AllocIDRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What clients write by etcd's protocol cannot fill the memory of PD. */
class EtcdQuotaTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("large");
  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFrom(new byte[64 << 10])).build();

  @TempDir Path directory;

  @Test
  void clientsCanOnlyReadAndDeleteOnceTheQuotaIsUsedUp() {
    Map<String, String> items =
        Map.of(
            "name", "pd",
            "data-dir", directory.toString(),
            "client-urls", "http://127.0.0.1:0",
            "peer-urls", "http://127.0.0.1:0",
            "quota-backend-bytes", "256KB");
    try (PdServer pd = PdServer.start(PdServerConfig.of(PdFile.load(null, items, "host")));
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      ManagedChannel channel = channels.channel(pd.clientUrl());
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
      int versions = 0;
      try {
        while (versions < 100) {
          kv.put(PUT);
          versions++;
        }
      } catch (StatusRuntimeException full) {
        assertThat(full.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        assertThat(full).hasMessageContaining("etcdserver: mvcc: database space exceeded");
      }
      assertThat(versions).isEqualTo(4);
      assertRefused(() -> kv.txn(txn(RequestOp.newBuilder().setRequestPut(PUT))));
      assertRefused(() ->
          LeaseGrpc.newBlockingStub(channel)
              .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(10).build()));

      assertThat(kv.range(RangeRequest.newBuilder().setKey(KEY).build()).getCount()).isEqualTo(1);
      RequestHeader header = RequestHeader.newBuilder().setClusterId(pd.clusterId()).build();
      AllocIDRequest own = AllocIDRequest.newBuilder().setHeader(header).build();
      assertThat(PDGrpc.newBlockingStub(channel).allocID(own).getId()).isPositive();

      long revision =
          kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(KEY).build())
              .getHeader()
              .getRevision();
      kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
      kv.txn(txn(RequestOp.newBuilder().setRequestPut(PUT)));

      PutRequest touch = PutRequest.newBuilder().setKey(KEY).setIgnoreValue(true).build();
      kv.put(touch);
      kv.put(touch);
      assertRefused(() -> kv.put(touch)); // the request is tiny, but a fourth version does not fit
      TxnRequest nested = txn(RequestOp.newBuilder().setRequestPut(touch));
      assertRefused(() -> kv.txn(txn(RequestOp.newBuilder().setRequestTxn(nested))));
    }
  }

  private static TxnRequest txn(RequestOp.Builder operation) {
    return TxnRequest.newBuilder().addSuccess(operation).build();
  }

  private static void assertRefused(Runnable call) {
    assertThatThrownBy(call::run).hasMessageContaining("database space exceeded");
  }
}
