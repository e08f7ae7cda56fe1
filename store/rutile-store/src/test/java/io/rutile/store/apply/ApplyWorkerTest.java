package io.rutile.store.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualClock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.BatchSplitRequest;
import io.rutile.proto.raftcmdpb.CmdType;
import io.rutile.proto.raftcmdpb.RaftCmdRequest;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.proto.raftcmdpb.SplitRequest;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.settings.StoreMetrics;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ApplyWorkerTest {
  private static final long INSTALLING = 1;
  private static final long OTHER = 2;

  private final Queue<Runnable> installs = new ArrayDeque<>();
  private final List<String> events = new ArrayList<>();
  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final MetricRegistry metrics = new MetricRegistry();
  private final ApplyWorker worker = new ApplyWorker(0, services());

  private ApplyServices services() {
    return new ApplyServices(
        engine,
        new RegionDirectory(),
        List.of(),
        new ManualClock(0),
        new StoreMetrics(metrics),
        TxnHooks.NONE,
        true,
        (handle, result) ->
            events.add("region " + result.regionId() + " applied " + result.appliedIndex()),
        () -> {},
        new NoOpListener(),
        Runnable::run,
        installs::add,
        ImportedFiles.NONE);
  }

  private static ApplyCommand.Register register(long regionId, long index) {
    Region region =
        Region.newBuilder()
            .setId(regionId)
            .addPeers(Peer.newBuilder().setId(regionId * 10).setStoreId(1))
            .build();
    RegionHandle handle = new RegionHandle(regionId, regionId * 10, 0);
    handle.setSubscribed(true);
    return new ApplyCommand.Register(
        handle,
        new RegionImage(region, region.getPeers(0)),
        RegionLocalState.newBuilder().setRegion(region).build(),
        index,
        1,
        RaftTruncatedState.newBuilder().setIndex(index).setTerm(1).build());
  }

  private static ApplyCommand.Commit commit(long regionId, long index) {
    return new ApplyCommand.Commit(
        regionId,
        List.of(Entry.newBuilder().setIndex(index).setTerm(1).build()),
        List.of(),
        0,
        index);
  }

  /** The region ID may have been reused, in which case no snapshot would restore the data. */
  @Test
  void aSplitKeepsTheDataOfANewRegionWhoseIdIsInUse() {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.RAFT, LocalKeys.regionState(3), new byte[] {1}); // the new ID's tombstone
      batch.put(Cf.DEFAULT, key("za"), new byte[] {1});
      batch.put(Cf.DEFAULT, key("zx"), new byte[] {2});
      engine.write(batch, true);
    }
    BatchSplitRequest splitRequest =
        BatchSplitRequest.newBuilder()
            .addRequests(
                SplitRequest.newBuilder()
                    .setSplitKey(ByteString.copyFromUtf8("m"))
                    .setNewRegionId(3)
                    .addNewPeerIds(30))
            .build();
    ByteString command =
        RaftCmdRequest.newBuilder()
            .setHeader(RaftRequestHeader.newBuilder().setRegionEpoch(RegionEpoch.newBuilder()))
            .setAdminRequest(
                AdminRequest.newBuilder()
                    .setCmdType(AdminCmdType.BatchSplit)
                    .setSplits(splitRequest))
            .build()
            .toByteString();
    worker.mailbox().offer(register(OTHER, 5));
    worker
        .mailbox()
        .offer(
            new ApplyCommand.Commit(
                OTHER,
                List.of(Entry.newBuilder().setIndex(6).setTerm(1).setData(command).build()),
                List.of(),
                0,
                6));
    worker.runOnce();
    assertThat(events).containsExactly("region 2 applied 6");
    assertThat(engine.get(Cf.DEFAULT, key("za"))).containsExactly(1);
    assertThat(engine.get(Cf.DEFAULT, key("zx"))).containsExactly(2);
    assertThat(engine.get(Cf.RAFT, LocalKeys.regionState(3))).containsExactly(1);
  }

  @Test
  void keySizeHistogramCountsEachKeyOnceWithSmallBatches() {
    RaftCmdRequest.Builder put = RaftCmdRequest.newBuilder();
    put.getHeaderBuilder().setRegionEpoch(RegionEpoch.newBuilder());
    put.addRequestsBuilder()
        .setCmdType(CmdType.Put)
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8("k"));
    worker.mailbox().offer(register(OTHER, 5));
    for (long index = 6; index < 6 + 128; index++) {
      Entry entry =
          Entry.newBuilder().setIndex(index).setTerm(1).setData(put.build().toByteString()).build();
      worker.mailbox().offer(new ApplyCommand.Commit(OTHER, List.of(entry), List.of(), 0, index));
      worker.runOnce();
    }
    assertThat(new String(metrics.scrape(), StandardCharsets.UTF_8))
        .contains("tikv_raftstore_apply_key_size_count 128\n");
  }

  private static byte[] key(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void otherRegionsAreAppliedWhileASnapshotIsInstalled() {
    worker.mailbox().offer(register(INSTALLING, 5));
    worker.mailbox().offer(register(OTHER, 5));
    worker.mailbox().offer(new ApplyCommand.Replace(INSTALLING, () -> events.add("installed")));
    worker.mailbox().offer(commit(OTHER, 6));
    worker.mailbox().offer(register(INSTALLING, 20));
    worker.mailbox().offer(commit(INSTALLING, 21));
    worker
        .mailbox()
        .offer(new ApplyCommand.Remove(INSTALLING, INSTALLING * 10, () -> events.add("removed")));
    worker.runOnce();
    assertThat(events).containsExactly("region 2 applied 6");

    installs.remove().run();
    worker.runOnce();
    assertThat(events)
        .containsExactly("region 2 applied 6", "installed", "region 1 applied 21", "removed");
  }

  /** A listener that ignores all events. */
  private static final class NoOpListener implements ApplyListener {
    @Override
    public void hashComputed(long regionId, long peerId, long index, RegionHash hash) {}

    @Override
    public void catchUp(long sourceId, long targetId, long commit, List<Entry> entries) {}

    @Override
    public void dataMissing(long regionId) {}

    @Override
    public void unfreeze(long sourceId) {}
  }
}
