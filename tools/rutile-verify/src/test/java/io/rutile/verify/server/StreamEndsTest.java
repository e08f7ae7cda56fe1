package io.rutile.verify.server;

import static io.grpc.Status.Code.INTERNAL;
import static io.grpc.Status.Code.OK;
import static io.grpc.Status.Code.UNIMPLEMENTED;
import static io.grpc.Status.Code.UNKNOWN;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import io.grpc.Status;
import io.rutile.cli.testing.OneNode;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.WatchCreateRequest;
import io.rutile.proto.etcdserverpb.WatchRequest;
import io.rutile.proto.etcdserverpb.WatchResponse;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how every client-streaming RPC ends when the client half-closes or cancels it. The expected
 * statuses are those of TiKV, PD and etcd, except where docs/compatibility.md lists a difference.
 */
class StreamEndsTest {
  /** The only stream that outlives a half-close even if it is empty. */
  private static final String ETCD_WATCH = "etcdserverpb.Watch/Watch";

  private static final Map<String, Status.Code> EMPTY_STREAM_STATUSES =
      Map.ofEntries(
          entry("backup.Backup/PrepareSnapshotBackup", OK),
          entry("cdcpb.ChangeData/EventFeed", OK),
          entry("cdcpb.ChangeData/EventFeedV2", OK),
          entry("deadlock.Deadlock/Detect", OK),
          entry("etcdserverpb.Lease/LeaseKeepAlive", OK),
          entry("grpc.reflection.v1.ServerReflection/ServerReflectionInfo", OK),
          entry("import_sstpb.ImportSST/RawWrite", UNKNOWN),
          entry("import_sstpb.ImportSST/Upload", UNKNOWN),
          entry("import_sstpb.ImportSST/Write", UNKNOWN),
          entry("livenesspb.Liveness/Heartbeats", OK),
          entry("pdmetapb.PdPeer/InstallFile", OK),
          entry("pdmetapb.PdPeer/Send", OK),
          entry("pdpb.PD/QueryRegion", OK),
          entry("pdpb.PD/RegionHeartbeat", OK),
          entry("pdpb.PD/ReportBuckets", OK),
          entry("pdpb.PD/SyncRegions", OK),
          entry("pdpb.PD/Tso", OK),
          entry("resource_manager.ResourceManager/AcquireTokenBuckets", OK),
          entry("resource_usage_agent.ResourceUsageAgent/Report", UNIMPLEMENTED),
          entry("tikvpb.Tikv/BatchCommands", OK),
          entry("tikvpb.Tikv/BatchRaft", OK),
          entry("tikvpb.Tikv/Raft", OK),
          entry("tikvpb.Tikv/Snapshot", INTERNAL),
          entry("tikvpb.Tikv/TabletSnapshot", UNIMPLEMENTED));

  @TempDir static Path directory;

  private static OneNode node;
  private static OneNode.Client client;
  private static Map<String, MethodDescriptor> streams;

  @BeforeAll
  static void start() throws Exception {
    streams = AllRpcs.methods();
    streams.values().removeIf(method -> !method.isClientStreaming());
    node = OneNode.start(directory, Map.of());
    client = node.client();
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  private static OpenCall open(String method) {
    String address =
        switch (method.substring(0, method.indexOf('.'))) {
          case "pdpb", "etcdserverpb", "resource_manager" -> node.pd.clientUrl();
          case "pdmetapb" -> node.pd.peerUrl();
          default -> node.store.address();
        };
    return new OpenCall(client.channels.channel(address), method);
  }

  private static Map<String, Status.Code> emptyStreamStatuses() throws Exception {
    Map<String, Status.Code> statuses = new TreeMap<>();
    for (String method : EMPTY_STREAM_STATUSES.keySet()) {
      statuses.put(method, open(method).halfClose().status().getCode());
    }
    return statuses;
  }

  @Test
  void everyClientStreamingRpcHasAnExpectedStatus() {
    Set<String> covered = new HashSet<>(EMPTY_STREAM_STATUSES.keySet());
    covered.add(ETCD_WATCH);

    assertThat(streams.keySet()).containsExactlyInAnyOrderElementsOf(covered);
  }

  @Test
  void emptyStreamsEndWithTheExpectedStatus() throws Exception {
    assertThat(emptyStreamStatuses()).containsExactlyInAnyOrderEntriesOf(EMPTY_STREAM_STATUSES);
  }

  @Test
  void cancelledStreamsDoNotAffectLaterOnes() throws Exception {
    for (Map.Entry<String, MethodDescriptor> stream : streams.entrySet()) {
      String method = stream.getKey();
      OpenCall empty = open(method);
      OpenCall used =
          open(method).send(DynamicMessage.getDefaultInstance(stream.getValue().getInputType()));
      if (!method.equals(ETCD_WATCH)) {
        // A round trip on the same connection, so that the server has both calls.
        open(method).halfClose().status();
      }
      empty.cancel();
      used.cancel();
    }

    assertThat(emptyStreamStatuses()).containsExactlyInAnyOrderEntriesOf(EMPTY_STREAM_STATUSES);
    assertThat(node.fatalErrors).isEmpty();
  }

  @Test
  void anEtcdWatchOutlivesAHalfClose() throws Exception {
    ByteString key = ByteString.copyFromUtf8("watched");
    OpenCall watch =
        open(ETCD_WATCH)
            .send(
                WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
                    .build())
            .halfClose();
    assertThat(WatchResponse.parseFrom(watch.next()).getCreated()).isTrue();

    KVGrpc.newBlockingStub(client.channels.channel(node.pd.clientUrl()))
        .put(PutRequest.newBuilder().setKey(key).build());

    byte[] event = watch.next();
    assertThat(event).as("an event after the half-close").isNotNull();
    assertThat(WatchResponse.parseFrom(event).getEvents(0).getKv().getKey()).isEqualTo(key);
    watch.cancel();
  }
}
