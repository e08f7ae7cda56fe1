package io.rutile.store.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualClock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.CmdType;
import io.rutile.proto.raftcmdpb.RaftCmdRequest;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.proto.raftcmdpb.Request;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.RecordReader;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.settings.StoreMetrics;
import io.rutile.store.snapshot.SnapshotFiles;
import io.rutile.store.snapshot.SnapshotInstaller;
import io.rutile.store.snapshot.SnapshotRegistry;
import io.rutile.store.snapshot.SnapshotSink;
import io.rutile.store.tikv.Recording;
import io.rutile.txn.record.StoredRecords;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An entry written by TiKV either has the same effect as in TiKV, or pauses apply without changing
 * anything.
 */
class TikvLogTest {
  private static final long TABLE_REGION_ID = 4;

  @TempDir Path directory;

  private final Recording recording = new Recording();
  private final List<String> events = new ArrayList<>();
  private final List<AdminOutcome> outcomes = new ArrayList<>();
  private KvEngine engine;
  private ApplyWorker worker;

  @BeforeEach
  void open() throws Exception {
    engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small());
    worker =
        new ApplyWorker(
            0,
            new ApplyServices(
                engine,
                new RegionDirectory(),
                List.of(),
                new ManualClock(0),
                new StoreMetrics(new MetricRegistry()),
                TxnHooks.NONE,
                true,
                (handle, result) -> {
                  outcomes.addAll(result.outcomes());
                  events.add("applied " + result.appliedIndex());
                },
                () -> {},
                new Listener(),
                Runnable::run,
                Runnable::run,
                ImportedFiles.NONE));
  }

  @AfterEach
  void close() {
    worker.close();
    engine.close();
  }

  /** Installs a region's recorded snapshot, and returns its index. */
  private long restore(long regionId) throws Exception {
    Recording.SentSnapshot sent = recording.snapshot(regionId);
    Path snapshots = Files.createDirectories(directory.resolve("snap"));
    SnapshotSink sink =
        new SnapshotRegistry(DataFiles.PLAIN, snapshots, 9, 9, new ManualClock(0))
            .receive(sent.head(), message -> {});
    sent.chunks().forEach(sink::write);
    sink.complete();
    Snapshot snapshot = sent.head().getMessage().getSnapshot();
    SnapshotInstaller.install(engine, snapshots, snapshot, List.of());
    long index = snapshot.getMetadata().getIndex();
    long term = snapshot.getMetadata().getTerm();
    Region region = SnapshotFiles.dataOf(snapshot).getRegion();
    RegionHandle handle = new RegionHandle(regionId, sent.head().getToPeer().getId(), 0);
    handle.setSubscribed(true);
    worker
        .mailbox()
        .offer(
            new ApplyCommand.Register(
                handle,
                new RegionImage(region, sent.head().getToPeer()),
                RegionLocalState.newBuilder().setRegion(region).build(),
                index,
                term,
                SnapshotInstaller.applyState(index, term).getTruncatedState()));
    return index;
  }

  private void apply(long regionId, List<Entry> entries) {
    worker
        .mailbox()
        .offer(new ApplyCommand.Commit(regionId, entries, List.of(), 0, Long.MAX_VALUE));
    worker.runOnce();
  }

  private Map<Cf, TreeMap<String, String>> contents() {
    Map<Cf, TreeMap<String, String>> contents = new EnumMap<>(Cf.class);
    for (Cf cf : Cf.data()) {
      TreeMap<String, String> rows = new TreeMap<>();
      try (EngineIterator it =
          engine.iterator(cf, new byte[] {'z'}, new byte[] {'z' + 1}, ReadOptions.DEFAULT)) {
        for (it.seekToFirst(); it.valid(); it.next()) {
          rows.put(Bytes.hex(it.key()), Bytes.hex(it.value()));
        }
      }
      contents.put(cf, rows);
    }
    return contents;
  }

  /** Applies a request to the model. */
  private static void applyToModel(Request request, Map<Cf, TreeMap<String, String>> rows) {
    switch (request.getCmdType()) {
      case Put ->
          cfRows(rows, request.getPut().getCf())
              .put(
                  hex(request.getPut().getKey()),
                  Bytes.hex(request.getPut().getValue().toByteArray()));
      case Delete ->
          cfRows(rows, request.getDelete().getCf()).remove(hex(request.getDelete().getKey()));
      case DeleteRange ->
          cfRows(rows, request.getDeleteRange().getCf())
              .subMap(
                  hex(request.getDeleteRange().getStartKey()),
                  hex(request.getDeleteRange().getEndKey()))
              .clear();
      default -> throw new IllegalStateException("unexpected request in the recording: " + request);
    }
  }

  private static String hex(ByteString key) {
    return Bytes.hex(new byte[] {'z'}) + Bytes.hex(key.toByteArray());
  }

  private static TreeMap<String, String> cfRows(Map<Cf, TreeMap<String, String>> rows, String cf) {
    return rows.get(Cf.ofWireName(cf).orElseThrow());
  }

  @Test
  void theRecordedLogProducesTheExpectedRows() throws Exception {
    long index = restore(TABLE_REGION_ID);
    Map<Cf, TreeMap<String, String>> expected = contents();
    List<Entry> log = recording.entriesAfter(TABLE_REGION_ID, index);
    for (Entry entry : log) {
      if (entry.getEntryType() == EntryType.EntryNormal) {
        RaftCmdRequest.parseFrom(entry.getData())
            .getRequestsList()
            .forEach(request -> applyToModel(request, expected));
      }
    }

    apply(TABLE_REGION_ID, log);

    assertThat(events).contains("applied 145");
    assertThat(outcomes)
        .extracting(outcome -> outcome.getClass().getSimpleName() + " " + outcome.error())
        .containsExactly(
            "PeersChanged null", "Split null", "LogCompacted null", "HashRequested null");
    assertThat(expected.get(Cf.LOCK)).as("locks that were open at the end").isNotEmpty();
    assertThat(expected.get(Cf.WRITE)).hasSizeGreaterThan(230);
    assertThat(contents()).isEqualTo(expected);
    RegionLocalState state =
        RegionLocalState.parseFrom(engine.get(Cf.RAFT, LocalKeys.regionState(TABLE_REGION_ID)));
    assertThat(state.getRegion().getRegionEpoch()).hasToString("conf_ver: 3\nversion: 4\n");
  }

  private static String hex(RegionHash hash) {
    assertThat(hash).isNotNull();
    return Bytes.hex(hash.hash());
  }

  /**
   * The expected hashes were computed from the same rows by TiKV's own code (master of May 2026).
   */
  @Test
  void hashesMatchTikvs() throws Exception {
    apply(TABLE_REGION_ID, recording.entriesAfter(TABLE_REGION_ID, restore(TABLE_REGION_ID)));
    Region region =
        RegionLocalState.parseFrom(engine.get(Cf.RAFT, LocalKeys.regionState(TABLE_REGION_ID)))
            .getRegion();
    Region unbounded = region.toBuilder().clearStartKey().clearEndKey().build();
    RecordReader records = new StoredRecords();
    long safePoint = 471288378979254275L;
    assertThat(hex(MvccHash.of(engine, region, safePoint, records))).isEqualTo("EFB62F9D");
    assertThat(hex(MvccHash.of(engine, unbounded, safePoint, records))).isEqualTo("B9B792E0");
    assertThat(MvccHash.of(engine, region, 471288374994927629L, records))
        .as("with more recent rows, TiKV's hash could depend on GC")
        .isNull();
    assertThat(hex(RawHash.of(engine, region))).isEqualTo("A386E4CF");
    assertThat(hex(RawHash.of(engine, unbounded))).isEqualTo("6F3FCDCD");
  }

  private static Entry entry(long index, RaftCmdRequest command) {
    return Entry.newBuilder().setIndex(index).setTerm(6).setData(command.toByteString()).build();
  }

  /** Returns a write of one key that is valid for the epoch in the table's snapshot. */
  private static RaftCmdRequest.Builder write() {
    RaftCmdRequest.Builder command = RaftCmdRequest.newBuilder();
    command.getHeaderBuilder().getRegionEpochBuilder().setConfVer(2).setVersion(3);
    command
        .addRequestsBuilder()
        .setCmdType(CmdType.Put)
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8("w"))
        .setValue(ByteString.copyFromUtf8("v"));
    return command;
  }

  private static UnknownFieldSet field(int number) {
    return UnknownFieldSet.newBuilder()
        .addField(number, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
        .build();
  }

  @Test
  void unknownEntriesAreNeverSkipped() throws Exception {
    RaftCmdRequest.Builder futureField = write();
    futureField.setUnknownFields(field(9));
    RaftCmdRequest.Builder futureFlag = write();
    futureFlag.getHeaderBuilder().setFlags(64);
    RaftCmdRequest.Builder futurePut = write();
    futurePut.getRequestsBuilder(0).getPutBuilder().setUnknownFields(field(9));
    RaftCmdRequest.Builder futureRequest = write();
    futureRequest.addRequestsBuilder().setCmdTypeValue(99);
    RaftCmdRequest.Builder futureAdmin = write().clearRequests();
    futureAdmin.getAdminRequestBuilder().setCmdTypeValue(99);
    RaftCmdRequest.Builder witness = write().clearRequests();
    witness.setAdminRequest(AdminRequest.newBuilder().setCmdType(AdminCmdType.BatchSwitchWitness));
    for (RaftCmdRequest.Builder command :
        List.of(futureField, futureFlag, futurePut, futureRequest, futureAdmin, witness)) {
      long index = restore(TABLE_REGION_ID);
      Map<Cf, TreeMap<String, String>> before = contents();
      events.clear();

      apply(
          TABLE_REGION_ID,
          List.of(entry(index + 1, command.build()), entry(index + 2, write().build())));

      assertThat(events).containsExactly("region 4 needs a snapshot", "applied " + index);
      assertThat(contents()).isEqualTo(before);
    }
  }

  @Test
  void readRequestsInTheLogAreIgnored() throws Exception {
    long index = restore(TABLE_REGION_ID);
    RaftCmdRequest.Builder command = write();
    command.addRequestsBuilder().setCmdType(CmdType.Get).getGetBuilder();
    command.addRequestsBuilder().setCmdType(CmdType.Snap);

    apply(TABLE_REGION_ID, List.of(entry(index + 1, command.build())));

    assertThat(events).containsExactly("applied " + (index + 1));
    assertThat(engine.get(Cf.DEFAULT, new byte[] {'z', 'w'})).containsExactly('v');
  }

  /** Both TiKV's flashback flag and that of Rutile's first release are recognized. */
  @Test
  void aRegionInFlashbackAcceptsOnlyFlashbackWrites() throws Exception {
    for (long flags : new long[] {0, 1, 4, 8, 12}) {
      long index = restore(TABLE_REGION_ID);
      RaftCmdRequest.Builder prepare = write().clearRequests();
      prepare
          .getAdminRequestBuilder()
          .setCmdType(AdminCmdType.PrepareFlashback)
          .getPrepareFlashbackBuilder()
          .setStartTs(5);
      RaftCmdRequest.Builder write = write();
      RaftRequestHeader.Builder header = write.getHeaderBuilder();
      header.setFlags(flags);

      apply(
          TABLE_REGION_ID,
          List.of(entry(index + 1, prepare.build()), entry(index + 2, write.build())));

      boolean written = engine.get(Cf.DEFAULT, new byte[] {'z', 'w'}) != null;
      assertThat(written).as("flags " + flags).isEqualTo(flags >= 4);
    }
  }

  /** TiKV's leader proposes such a write, and leaves it to apply to reject. */
  @Test
  void tikvsFlashbackWriteIsRejectedOutsideAFlashback() throws Exception {
    long index = restore(TABLE_REGION_ID);
    RaftCmdRequest.Builder write = write();
    write.getHeaderBuilder().setFlags(WriteFlags.FLASHBACK);

    apply(TABLE_REGION_ID, List.of(entry(index + 1, write.build())));

    assertThat(engine.get(Cf.DEFAULT, new byte[] {'z', 'w'})).isNull();
  }

  /** Only Rutile sets the header's term, and its earlier releases did not flag the command. */
  @Test
  void aRegionInFlashbackRejectsTikvsCommitMergeButNotRutiles() throws Exception {
    for (long term : new long[] {0, 6}) {
      long index = restore(TABLE_REGION_ID);
      Region target =
          SnapshotFiles.dataOf(
                  recording.snapshot(TABLE_REGION_ID).head().getMessage().getSnapshot())
              .getRegion();
      RaftCmdRequest.Builder prepare = write().clearRequests();
      prepare.getAdminRequestBuilder().setCmdType(AdminCmdType.PrepareFlashback);
      RaftCmdRequest.Builder merge = write().clearRequests();
      merge.getHeaderBuilder().setTerm(term);
      merge
          .getAdminRequestBuilder()
          .setCmdType(AdminCmdType.CommitMerge)
          .getCommitMergeBuilder()
          .getSourceBuilder()
          .setId(99)
          .setStartKey(target.getEndKey());

      apply(
          TABLE_REGION_ID,
          List.of(entry(index + 1, prepare.build()), entry(index + 2, merge.build())));

      assertThat(events.contains("merging region 99")).as("term " + term).isEqualTo(term != 0);
    }
  }

  private final class Listener implements ApplyListener {
    @Override
    public void hashComputed(long regionId, long peerId, long index, RegionHash hash) {
      events.add("hashed " + index);
    }

    @Override
    public void catchUp(long sourceId, long targetId, long commit, List<Entry> entries) {
      events.add("merging region " + sourceId);
    }

    @Override
    public void dataMissing(long regionId) {
      events.add("region " + regionId + " needs a snapshot");
    }

    @Override
    public void unfreeze(long sourceId) {}
  }
}
