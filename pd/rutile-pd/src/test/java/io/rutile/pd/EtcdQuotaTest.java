package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.rutile.meta.MetaKv;
import io.rutile.pd.config.PdFile;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.LeaseGrpc;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.metastoragepb.MetaStorageGrpc;
import io.rutile.proto.pdpb.AllocIDRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes through the etcd API cannot exhaust PD's memory. */
class EtcdQuotaTest {
  private static final String QUOTA_ERROR = "etcdserver: mvcc: database space exceeded";

  @TempDir Path directory;

  @Test
  void clientsCannotAddDataOnceTheQuotaIsUsedUp() {
    Map<String, String> settings =
        Map.of(
            "name", "pd",
            "data-dir", directory.toString(),
            "client-urls", "http://127.0.0.1:0",
            "peer-urls", "http://127.0.0.1:0",
            "quota-backend-bytes", "256KB");
    try (PdServer pd = PdServer.start(PdServerConfig.of(PdFile.load(null, settings, "host")));
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      ManagedChannel channel = channels.channel(pd.clientUrl());
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
      for (String key : List.of("a", "b", "c")) {
        kv.put(put(key));
      }
      assertQuotaExceeded(() -> kv.put(put("d")));
      assertQuotaExceeded(() -> kv.txn(txn(RequestOp.newBuilder().setRequestPut(put("d")))));
      var metaPut =
          io.rutile.proto.metastoragepb.PutRequest.newBuilder()
              .setKey(MetaKv.key("d"))
              .setValue(put("d").getValue())
              .build();
      assertThatThrownBy(() -> MetaStorageGrpc.newBlockingStub(channel).put(metaPut))
          .hasMessageContaining(QUOTA_ERROR);

      kv.put(put("a"));
      kv.put(PutRequest.newBuilder().setKey(MetaKv.key("a")).setIgnoreValue(true).build());
      LeaseGrpc.newBlockingStub(channel)
          .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(10).build());
      RequestHeader header = RequestHeader.newBuilder().setClusterId(pd.clusterId()).build();
      AllocIDRequest allocId = AllocIDRequest.newBuilder().setHeader(header).build();
      assertThat(PDGrpc.newBlockingStub(channel).allocID(allocId).getId()).isPositive();

      kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(MetaKv.key("a")).build());
      kv.put(put("d"));
    }
  }

  private static PutRequest put(String key) {
    return MetaKv.putOp(key, new byte[64 << 10]).getRequestPut();
  }

  private static TxnRequest txn(RequestOp.Builder operation) {
    return TxnRequest.newBuilder().addSuccess(operation).build();
  }

  private static void assertQuotaExceeded(Runnable call) {
    assertThatThrownBy(call::run).hasMessage(Status.Code.RESOURCE_EXHAUSTED + ": " + QUOTA_ERROR);
  }
}
