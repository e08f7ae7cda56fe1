package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.proto.accesspb.Policy;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.GetAllStoresRequest;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.metadata.MetadataCopy;
import io.rutile.rpc.metadata.MetadataKeys;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how a PD that has lost history recovers store records from the stores' copies of its
 * metadata.
 */
class RestoredStoresTest {
  private static final String FIRST = "127.0.0.1:20161";
  private static final String SECOND = "127.0.0.1:20162";

  @TempDir Path directory;

  @Test
  void mergeKeepsStoreAddressWithLatestStartTimestamp() {
    try (PdHarness pd = new PdHarness(directory);
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      pd.bootstrap(2);
      var etcd = KVGrpc.newBlockingStub(channels.channel(pd.pd().clientUrl()));

      merge(pd, etcd, store(1, SECOND, 20), store(2, "moved:1", 20), store(3, FIRST, 20));
      assertThat(addresses(pd)).containsExactly(SECOND, "moved:1", FIRST);

      merge(pd, etcd, store(1, FIRST, 10), store(2, SECOND, 10));
      assertThat(addresses(pd)).as("after an older copy").containsExactly(SECOND, "moved:1", FIRST);
    }
  }

  private static Store store(long id, String address, long start) {
    return Store.newBuilder().setId(id).setAddress(address).setStartTimestamp(start).build();
  }

  private static void merge(PdHarness pd, KVGrpc.KVBlockingStub etcd, Store... stores) {
    long clusterId = pd.pd().clusterId();
    Map<String, ByteString> pairs = new HashMap<>();
    for (Store store : stores) {
      pairs.put(new MetaPaths(clusterId).store(store.getId()), store.toByteString());
    }
    var unknownLeader = new MetadataCopy.Observation(1, 1, 1, 0, 0);
    var copy =
        new MetadataCopy(clusterId, 1, unknownLeader, Policy.getDefaultInstance(), Map.of(), pairs);
    ByteString key = ByteString.copyFromUtf8(MetadataKeys.INBOX_PREFIX + 1);
    etcd.put(
        PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(copy.toBytes())).build());
    await().until(() -> etcd.range(RangeRequest.newBuilder().setKey(key).build()).getCount() == 0);
  }

  private static List<String> addresses(PdHarness pd) {
    var request = GetAllStoresRequest.newBuilder().setHeader(pd.header()).build();
    return pd.stub().getAllStores(request).getStoresList().stream().map(Store::getAddress).toList();
  }
}
