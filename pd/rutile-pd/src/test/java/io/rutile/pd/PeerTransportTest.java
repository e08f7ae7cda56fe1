package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.util.MutableHandlerRegistry;
import io.rutile.base.clock.Clock;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.meta.Bootstrap;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStoreOptions;
import io.rutile.meta.RaftMetaStore;
import io.rutile.meta.peer.GrpcPeerTransport;
import io.rutile.meta.peer.MemberIdentity;
import io.rutile.meta.peer.PeerProbes;
import io.rutile.meta.peer.PeerService;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests snapshots and identity checks between real meta stores, over sockets and with a fast Raft
 * clock.
 */
class PeerTransportTest {
  private static final long GROUP = 7;
  private static final long CLUSTER = 100;
  private static final int KEYS = 8;

  @TempDir Path directory;

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final byte[] value = new byte[200_000];

  private final class Node {
    final AtomicInteger connections = new AtomicInteger();
    final MutableHandlerRegistry services = new MutableHandlerRegistry();
    final MemberRecord record;
    final Path data;
    final RaftMetaStore store;
    final PeerService service;

    /**
     * Creates a new group if {@code leader} is null, and otherwise waits to be added to the
     * leader's group.
     */
    Node(long id, long cluster, @Nullable Node leader, int maxRequestBytes) throws IOException {
      Server server =
          NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
              .maxInboundMessageSize(maxRequestBytes)
              .fallbackHandlerRegistry(services)
              .addTransportFilter(
                  new ServerTransportFilter() {
                    @Override
                    public Attributes transportReady(Attributes attributes) {
                      connections.incrementAndGet();
                      return attributes;
                    }
                  })
              .build()
              .start();
      opened.push(() -> server.shutdownNow().awaitTermination());
      record =
          MemberRecord.newBuilder()
              .setId(id)
              .addPeerUrls("http://127.0.0.1:" + server.getPort())
              .build();
      data = Files.createDirectory(directory.resolve(cluster + "-" + id));
      MemberIdentity identity = new MemberIdentity(GROUP, id);
      identity.attachClusterId(() -> cluster);
      var transport =
          new GrpcPeerTransport(
              identity, ChannelOptions.DEFAULT, new PeerProbes(Clock.system(), (_, _) -> {}));
      store =
          new RaftMetaStore(
              new MetaStoreOptions(
                  id,
                  data,
                  new MemoryRaftLog(),
                  transport,
                  Clock.system(),
                  1,
                  500,
                  10_000,
                  new SplittableRandom(id),
                  _ -> {},
                  failures::add),
              leader == null
                  ? Bootstrap.of(List.of(record))
                  : Bootstrap.joining(List.of(leader.record, record)));
      opened.push(store);
      transport.attach(store);
      service = new PeerService(store, identity, transport, _ -> {});
    }
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable resource : opened) {
      resource.close();
    }
    assertThat(failures).isEmpty();
  }

  private static void eventually(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(30)).pollInterval(Duration.ofMillis(10)).until(condition);
  }

  private Node bootstrapNode(long id, long cluster) throws IOException {
    Node node = new Node(id, cluster, null, Integer.MAX_VALUE);
    node.services.addService(node.service);
    eventually(() -> node.store.leadership().serving());
    return node;
  }

  private Node leaderWithData() throws IOException {
    Node leader = bootstrapNode(1, CLUSTER);
    new SplittableRandom(1).nextBytes(value);
    for (int i = 0; i < KEYS; i++) {
      new MetaKv(leader.store).put("key/" + i, value);
    }
    return leader;
  }

  private void assertCatchesUp(Node member) {
    eventually(() -> member.store.revision() > KEYS);
    assertThat(new MetaKv(member.store).scanPrefix("key/"))
        .hasSize(KEYS)
        .allMatch(pair -> pair.getValue().equals(ByteString.copyFrom(value)));
    eventually(
        () -> List.of(member.data.toFile().list()).equals(List.of(MetaStoreOptions.SNAPSHOT_FILE)));
  }

  @Test
  void aSnapshotLargerThanAnyMessageArrivesEvenIfItsFileWasCorrupt() throws IOException {
    Node leader = leaderWithData();
    Node joiner = new Node(2, CLUSTER, leader, 300_000);
    MetaKv.await(leader.store.addMember(joiner.record));
    MetaKv.await(leader.store.keepLeaseAlive(1)); // The snapshot has been written by now.
    Path file = leader.data.resolve(MetaStoreOptions.SNAPSHOT_FILE);
    byte[] contents = Files.readAllBytes(file);
    contents[100_000] ^= 1;
    Files.write(file, contents);

    joiner.services.addService(joiner.service);

    assertCatchesUp(joiner);
  }

  @Test
  void snapshotFallsBackToOneMessageWithoutInstallFileRpc() throws IOException {
    Node leader = leaderWithData();
    Node joiner = new Node(2, CLUSTER, leader, Integer.MAX_VALUE);
    var oldService = ServerServiceDefinition.builder(PdPeerGrpc.SERVICE_NAME);
    joiner.service.bindService().getMethods().stream()
        .filter(method -> !method.getMethodDescriptor().equals(PdPeerGrpc.getInstallFileMethod()))
        .forEach(oldService::addMethod);
    joiner.services.addService(oldService.build());

    MetaKv.await(leader.store.addMember(joiner.record));

    assertCatchesUp(joiner);
  }

  @Test
  void aMemberAnswersALeaderThatItDoesNotKnow() throws IOException {
    Node leader = leaderWithData();
    Node other = new Node(3, CLUSTER, leader, Integer.MAX_VALUE);
    Node joiner = new Node(2, CLUSTER, other, Integer.MAX_VALUE);
    joiner.services.addService(joiner.service);

    MetaKv.await(leader.store.addMember(joiner.record));

    assertCatchesUp(joiner);
  }

  @Test
  void theSameMemberIdInAnotherClusterRejectsMessages() throws IOException {
    assertRejectedAsMemberTwo(CLUSTER + 1, 2);
  }

  @Test
  void anotherMemberAtTheAddressMakesTheSenderReconnect() throws IOException {
    assertRejectedAsMemberTwo(CLUSTER, 3);
  }

  private void assertRejectedAsMemberTwo(long cluster, long id) throws IOException {
    Node leader = bootstrapNode(1, CLUSTER);
    Node wrongMember = new Node(id, cluster, leader, Integer.MAX_VALUE);
    wrongMember.services.addService(wrongMember.service);

    MetaKv.await(leader.store.addMember(wrongMember.record.toBuilder().setId(2).build()));

    eventually(() -> wrongMember.connections.get() > 1);
    assertThat(wrongMember.store.leadership().leaderId()).isZero();
    assertThat(wrongMember.store.progress().term()).isZero();
  }
}
