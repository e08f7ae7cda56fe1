package io.rutile.store.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftcmdpb.BatchSplitRequest;
import io.rutile.proto.raftcmdpb.SplitRequest;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.agent.Worker;
import io.rutile.store.agent.Workers;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.apply.ApplyResult;
import io.rutile.store.apply.SplitPlan;
import io.rutile.store.disk.DiskActivity;
import io.rutile.store.disk.RegionChangeGate;
import io.rutile.store.disk.StoreDisk;
import io.rutile.store.disk.StoreHealth;
import io.rutile.store.heal.Quarantine;
import io.rutile.store.liveness.StoreLiveness;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.peer.api.LogBacklog;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionImage;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.settings.StoreMetrics;
import io.rutile.store.snapshot.SnapshotRegistry;
import io.rutile.store.testing.NoTransport;
import io.rutile.store.testing.SimClock;
import io.rutile.store.testing.SimDisk;
import io.rutile.store.testing.SimPd;
import io.rutile.store.transport.GlobalReplicationState;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a store loop in isolation. Each test either stands in for the log writer or runs one
 * manually.
 */
class StoreLoopTest {
  private static final long STORE = 1;
  private static final Peer SELF = Peer.newBuilder().setId(10).setStoreId(STORE).build();
  private static final Region REGION =
      Region.newBuilder()
          .setId(9)
          .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(1).setVersion(2))
          .addPeers(SELF)
          .build();

  @TempDir Path directory;
  private final SimClock clock = new SimClock();
  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final MemoryRaftLog log = new MemoryRaftLog();
  private final RegionDirectory regions = new RegionDirectory();
  private final Mailbox<LogCommand> logWriter = new Mailbox<>();
  private final Workers workers = new Workers(1);

  private StoreContext store() {
    RaftstoreConfig config = RaftstoreConfig.defaults();
    PdGateway pd = new SimPd(clock).gateway();
    return new StoreContext(
        STORE,
        new AtomicReference<>(config),
        engine,
        log,
        regions,
        new Quarantine(regions),
        pd,
        new GlobalReplicationState(pd),
        new StoreDisk(new SimDisk()),
        new RegionChangeGate(clock),
        new StoreLiveness(
            new StoreLiveness.Identity(1, STORE, 1, Duration.ZERO, Duration.ZERO, Duration.ZERO),
            clock),
        new SnapshotRegistry(DataFiles.PLAIN, directory, 1, 1, clock),
        TxnHooks.NONE,
        List.of(),
        clock,
        new StoreMetrics(new MetricRegistry()),
        new StoreHealth(new DiskActivity(clock, config.heartbeat().inspect())),
        new AtomicLong(),
        new LogBacklog(clock),
        1,
        workers,
        ImportedFiles.NONE);
  }

  private StoreLoop loop() {
    StoreContext store = store();
    List<Mailbox<StoreCommand>> loops = new ArrayList<>();
    List<Mailbox<ApplyCommand>> applies = List.of(new Mailbox<>());
    LoopLinks links =
        new LoopLinks(
            loops,
            applies,
            logWriter,
            new PeerLoader(STORE, engine, log, regions),
            new NoTransport(),
            cut -> {},
            index -> {});
    StoreLoop loop = new StoreLoop(0, store, links);
    loops.add(loop.mailbox());
    return loop;
  }

  private static void handle(StoreLoop loop, StoreCommand command) {
    loop.mailbox().offer(command);
    loop.runOnce();
  }

  /**
   * A heartbeat creates a peer, and a split replaces that peer before its log write is reported as
   * durable.
   */
  @Test
  void replacedPeersWriteDoesNotCountForItsSuccessor() {
    StoreLoop loop = loop();
    RaftMessage heartbeat =
        RaftMessage.newBuilder()
            .setRegionId(REGION.getId())
            .setRegionEpoch(REGION.getRegionEpoch())
            .setFromPeer(Peer.newBuilder().setId(11).setStoreId(STORE + 1))
            .setToPeer(SELF)
            .setMessage(
                Message.newBuilder()
                    .setMsgType(MessageType.MsgHeartbeat)
                    .setFrom(11)
                    .setTo(SELF.getId())
                    .setTerm(6))
            .build();
    handle(loop, new StoreCommand.Messages(List.of(heartbeat)));
    StoreCommand stalePersisted = takePersisted();
    RecoveredRegions.writeEmpty(engine, REGION);
    handle(loop, new StoreCommand.CreatePeer(REGION, true));
    StoreCommand vote = takePersisted();
    handle(loop, stalePersisted);
    assertThat(view().leader()).as("its vote for itself is not durable").isFalse();
    handle(loop, vote);
    assertThat(view().leader()).isTrue();
  }

  /**
   * The new region's leader asks for a vote after the split is applied, but before the store loop
   * learns of the split. Losing that request would leave the region leaderless for an election
   * timeout.
   */
  @Test
  void voteRequestIsKeptUntilTheLoopSeesTheSplit() {
    StoreLoop loop = loop();
    Peer other = Peer.newBuilder().setId(11).setStoreId(STORE + 1).build();
    Region region = REGION.toBuilder().addPeers(other).build();
    RecoveredRegions.writeEmpty(engine, region);
    RaftMessage vote =
        RaftMessage.newBuilder()
            .setRegionId(region.getId())
            .setRegionEpoch(region.getRegionEpoch())
            .setFromPeer(other)
            .setToPeer(SELF)
            .setMessage(
                Message.newBuilder()
                    .setMsgType(MessageType.MsgRequestVote)
                    .setFrom(other.getId())
                    .setTo(SELF.getId())
                    .setTerm(6)
                    .setLogTerm(5)
                    .setIndex(5))
            .build();
    handle(loop, new StoreCommand.Messages(List.of(vote)));
    assertThat(logWriter.poll()).as("written before there is a peer").isNull();
    handle(loop, new StoreCommand.CreatePeer(region, false));
    assertThat(takePersisted()).isNotNull();
  }

  /**
   * A peer is removed after its split is applied, but before the store loop learns of the split.
   * The new region keeps its data and its peer.
   */
  @Test
  void splitRegionOutlivesItsRemovedParent() {
    StoreLoop loop = loop();
    Region parent = REGION.toBuilder().setId(8).build();
    RegionImage before = new RegionImage(parent, SELF);
    SplitPlan plan =
        SplitPlan.of(
            before,
            BatchSplitRequest.newBuilder()
                .addRequests(
                    SplitRequest.newBuilder()
                        .setSplitKey(ByteString.copyFromUtf8("m"))
                        .setNewRegionId(REGION.getId())
                        .addNewPeerIds(SELF.getId()))
                .setRightDerive(true)
                .build());
    Region splitRegion = plan.regions().getFirst();
    plan.regions().forEach(region -> RecoveredRegions.writeEmpty(engine, region));
    byte[] splitRegionKey = DataKeys.of("a".getBytes(StandardCharsets.UTF_8));
    byte[] parentKey = DataKeys.of("z".getBytes(StandardCharsets.UTF_8));
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, splitRegionKey, new byte[1]);
      batch.put(Cf.DEFAULT, parentKey, new byte[1]);
      engine.write(batch, false);
    }

    PeerRemoval.prepare(store(), before, PeerRemoval.DataPolicy.DELETE).run();
    assertThat(engine.get(Cf.DEFAULT, splitRegionKey)).isNotNull();
    assertThat(engine.get(Cf.DEFAULT, parentKey)).isNull();

    AdminOutcome split =
        new AdminOutcome.Split(
            7, 6, plan, new RegionImage(plan.derived(), SELF), List.of(splitRegion));
    ApplyResult result = new ApplyResult(parent.getId(), SELF.getId(), 7, 6, true, List.of(split));
    handle(loop, new StoreCommand.Applied(List.of(result)));
    workers.all().forEach(Worker::runOnce);
    loop.runOnce();
    assertThat(regions.handle(splitRegion.getId())).isNotNull();
  }

  @ParameterizedTest
  @CsvSource({"100, false", "1000000, true"})
  void onlyASmallBatchWaitsForTheLoopsOfTheLastWrite(long bytes, boolean writesImmediately) {
    LogWriter writer = new LogWriter(store());
    StoreLoop first = loop();
    writer.mailbox().offerWithoutWakeup(append(first, LogWriteBatch.BATCH_HEAP_BYTES));
    writer.mailbox().offerWithoutWakeup(append(loop(), bytes));
    writer.runOnce();
    assertThat(writer.shouldLinger()).isEqualTo(!writesImmediately);
    assertThat(writer.nextRunNanos())
        .isEqualTo(writesImmediately ? Long.MAX_VALUE : clock.monotonicNanos());

    first.runOnce();
    assertThat(writer.shouldLinger()).isFalse();
    writer.runOnce();
    assertThat(writer.nextRunNanos()).isEqualTo(Long.MAX_VALUE);

    writer.mailbox().offerWithoutWakeup(append(first, 100));
    assertThat(writer.shouldLinger()).as("an idle writer starts at once").isFalse();
  }

  private LogCommand append(StoreLoop loop, long bytes) {
    return new LogCommand.Append(loop, new EncodedAppends(List.of(), log.newBatch(), bytes, 0), 0);
  }

  /**
   * Takes the next append that the loop sent to the log writer, and returns the writer's completion
   * for it.
   */
  private StoreCommand takePersisted() {
    if (logWriter.poll() instanceof LogCommand.Append append) {
      return new StoreCommand.Persisted(append.encoded().appends());
    }
    throw new AssertionError("no append was sent to the log writer");
  }

  private ReadView view() {
    ReadView view = regions.handle(REGION.getId()).view();
    assertThat(view).isNotNull();
    return view;
  }

  /**
   * A snapshot that was installed before the tombstone is written would be deleted with the old
   * data.
   */
  @Test
  void removedPeersRangeRejectsSnapshotsUntilItsDataIsDeleted() {
    StoreContext store = store();
    RegionImage removed = new RegionImage(REGION, SELF);
    RegionImage incoming =
        new RegionImage(REGION.toBuilder().setId(REGION.getId() + 1).build(), SELF);

    Runnable removal = PeerRemoval.prepare(store, removed, PeerRemoval.DataPolicy.KEEP);
    assertThat(regions.claimRange(incoming, List.of())).isFalse();

    removal.run();
    assertThat(regions.claimRange(incoming, List.of())).isTrue();
  }
}
