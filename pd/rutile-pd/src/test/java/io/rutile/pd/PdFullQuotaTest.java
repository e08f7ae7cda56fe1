package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rutile.base.testing.FreePorts;
import io.rutile.meta.MetaKv;
import io.rutile.pd.config.PdFile;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.WatchGrpc;
import io.rutile.proto.etcdserverpb.WatchRequest;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs PD processes with a 160 MB heap, and fills their quota with very large and very small
 * values.
 */
@Tag("night")
class PdFullQuotaTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final RangeRequest ALL =
      RangeRequest.newBuilder()
          .setKey(MetaKv.key("k/"))
          .setRangeEnd(MetaKv.key("k0"))
          .setSerializable(true)
          .setKeysOnly(true)
          .build();

  /** Just over half a G1 region, which wastes the most heap. */
  private static final int LARGE_BYTES = 530_000;

  @TempDir Path directory;

  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final Map<Node, Process> running = new ConcurrentHashMap<>();
  private int nextKey;

  private record Node(String name, String clientUrl, String peerUrl) {
    Node(String name) {
      this(name, "http://127.0.0.1:" + FreePorts.next(), "http://127.0.0.1:" + FreePorts.next());
    }
  }

  /** The PD process, which exits when its standard input closes. */
  public static final class Main {
    private Main() {}

    public static void main(String[] args) throws IOException {
      var settings =
          Map.of(
              "name",
              args[0],
              "data-dir",
              args[0],
              "client-urls",
              args[1],
              "peer-urls",
              args[2],
              "join",
              args[3]);
      try (var _ = PdServer.start(PdServerConfig.of(PdFile.load(null, settings, "host")))) {
        System.in.readAllBytes();
      }
    }
  }

  @AfterEach
  void stop() throws InterruptedException {
    channels.close();
    for (Node node : running.keySet()) {
      kill(node);
    }
  }

  @Test
  void survivesJoinsCatchUpFailoverReadsAndWatches() throws Exception {
    Node a = new Node("a");
    Node b = new Node("b");
    Node c = new Node("c");
    start(a, "");
    int keys = fill(a, 128, 0);
    start(b, a.clientUrl());
    start(c, a.clientUrl());
    awaitKeys(keys, a, b, c);
    eventually(() ->
        ClusterGrpc.newBlockingStub(channels.channel(a.clientUrl()))
            .memberList(MemberListRequest.getDefaultInstance())
            .getMembersList()
            .stream()
            .noneMatch(member -> member.getIsLearner()));
    TxnRequest reads =
        TxnRequest.newBuilder()
            .addAllSuccess(
                Collections.nCopies(128, RequestOp.newBuilder().setRequestRange(ALL).build()))
            .build();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThatThrownBy(() -> kv(a).txn(reads)).hasMessageContaining("exceeds the limit"));

    kill(c);
    long clearedRevision = clear(a);
    keys = fill(a, 1, LARGE_BYTES);
    start(c, "");
    awaitKeys(keys, c);

    WatchRequest.Builder watch = WatchRequest.newBuilder();
    watch
        .getCreateRequestBuilder()
        .setKey(ALL.getKey())
        .setRangeEnd(ALL.getRangeEnd())
        .setStartRevision(clearedRevision + 1);
    try (ChannelPool stalled =
        new ChannelPool(
            new ChannelOptions(60_000, 60_000, 64 << 10, Integer.MAX_VALUE, null, null))) {
      for (int i = 0; i < 400; i++) {
        var call = WatchGrpc.newBlockingV2Stub(stalled.channel(b.clientUrl())).watch();
        call.write(watch.build());
      }
      kill(a);
      eventually(() -> kv(b).range(ALL.toBuilder().setSerializable(false).build()).getCount() > 0);
      start(a, "");
      awaitKeys(keys, a, b, c);
    }
    eventually(() -> {
      var call = WatchGrpc.newBlockingV2Stub(channels.channel(b.clientUrl())).watch();
      call.write(watch.build());
      return call.read().getCreated()
          && call.read().getEvents(0).getKv().getValue().size() == LARGE_BYTES;
    });
    assertThat(log()).doesNotContain("OutOfMemoryError", "OutOfDirectMemoryError");
  }

  /** Writes until the quota is full, and returns the number of keys. */
  private int fill(Node node, int keysPerWrite, int valueBytes) {
    byte[] value = new byte[valueBytes];
    eventually(() -> {
      try {
        while (true) {
          TxnRequest.Builder txn = TxnRequest.newBuilder();
          for (int i = 0; i < keysPerWrite; i++) {
            txn.addSuccess(MetaKv.putOp("k/" + nextKey++, value));
          }
          kv(node).txn(txn.build());
        }
      } catch (StatusRuntimeException e) {
        return e.getMessage().contains("database space exceeded");
      }
    });
    AtomicInteger keys = new AtomicInteger();
    eventually(() ->
        keys.addAndGet(kv(node).range(ALL.toBuilder().setSerializable(false).build()).getKvsCount())
            > 0);
    return keys.get();
  }

  /** Deletes all keys, compacts their history, and returns the compaction revision. */
  private long clear(Node node) {
    AtomicLong revision = new AtomicLong();
    eventually(() -> {
      long deleted =
          kv(node)
              .deleteRange(
                  DeleteRangeRequest.newBuilder()
                      .setKey(ALL.getKey())
                      .setRangeEnd(ALL.getRangeEnd())
                      .build())
              .getHeader()
              .getRevision();
      // Tombstones are compacted only at a later revision, which PD's own writes provide.
      if (revision.compareAndSet(0, deleted) || revision.get() == deleted) {
        return false;
      }
      revision.set(deleted);
      return kv(node)
          .compact(CompactionRequest.newBuilder().setRevision(deleted).build())
          .hasHeader();
    });
    return revision.get();
  }

  private void awaitKeys(int keys, Node... nodes) {
    for (Node node : nodes) {
      eventually(() -> kv(node).range(ALL).getKvsCount() == keys);
    }
  }

  /**
   * Waits for the condition, retrying during startup and elections. Fails at once if a process has
   * died.
   */
  private void eventually(Callable<Boolean> condition) {
    await()
        .atMost(TIMEOUT)
        .failFast(() -> {
          assertThat(running.values()).as(log()).allMatch(Process::isAlive);
        })
        .ignoreExceptionsMatching(e -> Status.fromThrowable(e).getCode() == Status.Code.UNAVAILABLE)
        .until(condition);
  }

  private String log() throws IOException {
    return Files.readString(directory.resolve("log"), StandardCharsets.ISO_8859_1);
  }

  private KVGrpc.KVBlockingStub kv(Node node) {
    return KVGrpc.newBlockingStub(channels.channel(node.clientUrl()));
  }

  private void start(Node node, String join) throws IOException {
    running.put(
        node,
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx160m",
                "-XX:+UseG1GC",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                node.name(),
                node.clientUrl(),
                node.peerUrl(),
                join)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()))
            .start());
  }

  private void kill(Node node) throws InterruptedException {
    running.remove(node).destroyForcibly().waitFor();
  }
}
