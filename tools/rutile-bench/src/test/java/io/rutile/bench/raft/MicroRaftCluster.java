package io.rutile.bench.raft;

import io.microraft.RaftConfig;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.rutile.base.clock.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.stream.IntStream;

/** Three stores of {@link MicroRaftStore}, every group on all of them, leaders spread. */
final class MicroRaftCluster implements AutoCloseable {
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int STORES = 3;

  /** Entries of all groups between their snapshots, of which memory has some more. */
  private static final int KEPT_ENTRIES = 200_000;

  private final Clock clock = Clock.system();
  private final List<RaftEndpoint> members =
      IntStream.rangeClosed(1, STORES)
          .<RaftEndpoint>mapToObj(MicroRaftCodec.Endpoint::new)
          .toList();
  private final List<MicroRaftStore> stores = new ArrayList<>();
  private final int groups;

  MicroRaftCluster(Path directory, int groups) throws IOException {
    this.groups = groups;
    for (RaftEndpoint member : members) {
      stores.add(
          new MicroRaftStore(
              directory.resolve("store-" + member.getId()),
              (MicroRaftCodec.Endpoint) member,
              members));
    }
    List<Integer> ports = stores.stream().map(MicroRaftStore::port).toList();
    RaftConfig config =
        RaftConfig.newBuilder()
            .setCommitCountToTakeSnapshot(Math.max(100, KEPT_ENTRIES / groups))
            .build();
    stores.forEach(store -> store.start(groups, config, ports));
  }

  /** What {@link RaftLoad} needs. */
  LongFunction<CompletableFuture<?>> writes(int entryBytes) {
    List<RaftNode> leaders = leaders();
    byte[] operation = new byte[entryBytes];
    return number -> leaders.get((int) (number % groups)).replicate(operation.clone());
  }

  /** Of every group, after leaders were spread over the stores. */
  private List<RaftNode> leaders() {
    List<RaftNode> leaders = new ArrayList<>();
    for (int group = 0; group < groups; group++) {
      RaftNode wanted = stores.get(group % STORES).node(group);
      RaftEndpoint leader;
      while ((leader = wanted.getTerm().getLeaderEndpoint()) == null
          || !leader.equals(wanted.getLocalEndpoint())) {
        if (leader != null) {
          stores
              .get(members.indexOf(leader))
              .node(group)
              .transferLeadership(wanted.getLocalEndpoint())
              .exceptionally(failure -> null)
              .join();
        }
        clock.awaitMonotonic(clock.monotonicNanos() + LOOK_NANOS);
      }
      leaders.add(wanted);
    }
    return leaders;
  }

  @Override
  public void close() throws InterruptedException {
    for (MicroRaftStore store : stores) {
      store.close();
    }
  }
}
