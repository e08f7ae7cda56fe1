package io.rutile.store.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.index.IndexOptions;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.eraftpb.SnapshotMetadata;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftSnapshotData;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.proto.raftserverpb.SnapshotCFFile;
import io.rutile.proto.raftserverpb.SnapshotMeta;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.LocalKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Installing a received snapshot whose files are intact, corrupt or missing. */
class SnapshotInstallerTest {
  private static final Region REGION = InitialStates.firstRegion(5, 6, 1);
  private static final String KEY = SnapshotFiles.key(5, 7, 20);

  @TempDir Path directory;

  private final MemoryKvEngine engine = new MemoryKvEngine();

  /** Receives a snapshot with one key in the write CF and none in the others. */
  private Snapshot receive() throws IOException {
    Path sstFile = directory.resolve("built");
    try (SstWriter writer = engine.newSstWriter(Cf.WRITE, sstFile)) {
      writer.put(new byte[] {'z', 'b'}, new byte[] {2});
      writer.finish();
    }
    SnapshotCFFile file = SnapshotFiles.describe(DataFiles.PLAIN, sstFile, Cf.WRITE);
    boolean[] received = new boolean[1];
    FileSnapshotSink sink =
        new FileSnapshotSink(
            DataFiles.PLAIN, directory, KEY, List.of(file), () -> received[0] = true);
    sink.write(Files.readAllBytes(sstFile));
    sink.complete();
    assertThat(received[0]).isTrue();
    return Snapshot.newBuilder()
        .setMetadata(SnapshotMetadata.newBuilder().setIndex(20).setTerm(7))
        .setData(
            RaftSnapshotData.newBuilder()
                .setRegion(REGION)
                .setMeta(SnapshotMeta.newBuilder().addCfFiles(file))
                .build()
                .toByteString())
        .build();
  }

  private void putOldData() {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, new byte[] {'z', 'a'}, new byte[] {1});
      engine.write(batch, true);
    }
  }

  @Test
  void aFileThatChangesAfterItWasReceivedIsNotInstalled() throws Exception {
    putOldData();
    Snapshot snapshot = receive();
    Path file = SnapshotFiles.file(directory, SnapshotFiles.Kind.INCOMING, KEY, Cf.WRITE);
    byte[] contents = Files.readAllBytes(file);
    contents[contents.length / 2] ^= 4;
    Files.write(file, contents);
    long changes = engine.changeCount();

    assertThatThrownBy(() -> SnapshotInstaller.install(engine, directory, snapshot, List.of()))
        .hasMessageContainingAll(file.toString(), "was not installed");

    assertThat(engine.changeCount()).isEqualTo(changes);
  }

  @Test
  void receivingAgainLeavesALinkedFileIntact() throws Exception {
    receive();
    Path received = SnapshotFiles.file(directory, SnapshotFiles.Kind.INCOMING, KEY, Cf.WRITE);
    Path live = Files.createLink(directory.resolve("live"), received);

    receive();

    assertThat(Files.isSameFile(live, received)).isFalse();
  }

  @Test
  void aLinkLeftByACrashIsReplacedAndRemoved() throws Exception {
    Snapshot snapshot = receive();
    Files.writeString(directory.resolve("rev_" + KEY + "_link0.sst"), "another column family");

    SnapshotInstaller.install(engine, directory, snapshot, List.of());

    assertThat(engine.get(Cf.WRITE, new byte[] {'z', 'b'})).containsExactly(2);
    assertThat(directory).isDirectoryNotContaining("glob:**/rev_*");
  }

  @Test
  void cfsThatAreEmptyInTheSnapshotAreCleared() throws Exception {
    putOldData();
    SnapshotInstaller.install(engine, directory, receive(), List.of());
    assertThat(engine.get(Cf.DEFAULT, new byte[] {'z', 'a'})).isNull();
    assertThat(engine.get(Cf.WRITE, new byte[] {'z', 'b'})).containsExactly(2);
    byte[] state = engine.get(Cf.RAFT, LocalKeys.regionState(5));
    assertThat(RegionLocalState.parseFrom(state).getState()).isEqualTo(PeerState.Normal);
  }

  @Test
  void aCachedRowThatACompactionDroppedDoesNotHideTheSnapshotsRow() throws Exception {
    byte[] key = {'b'};
    try (KvEngine cached = IndexedEngine.wrap(engine, IndexOptions.defaults(1 << 20))) {
      try (EngineSnapshot before = cached.snapshot()) {
        before.offerToRowCache(Cf.WRITE, key, new CachedRow(0, new byte[] {1}));
      }
      assertThat(cached.cachedRows().find(Cf.WRITE, key)).isNotNull();

      SnapshotInstaller.install(cached, directory, receive(), List.of());

      assertThat(cached.cachedRows().find(Cf.WRITE, key)).isNull();
    }
  }

  @Test
  void aMissingFileIsNotMistakenForAnEmptyCf() throws Exception {
    for (Cf missingCf : Cf.data()) {
      putOldData();
      Snapshot snapshot = receive();
      Path file = SnapshotFiles.file(directory, SnapshotFiles.Kind.INCOMING, KEY, missingCf);
      Files.delete(file);
      assertThatThrownBy(() -> SnapshotInstaller.install(engine, directory, snapshot, List.of()))
          .isInstanceOf(CorruptionException.class)
          .hasMessageContaining(file.toString());
      assertThatThrownBy(() -> SnapshotInstaller.resume(engine, directory, REGION, 20, 7))
          .isInstanceOf(CorruptionException.class);
      assertThat(engine.get(Cf.DEFAULT, new byte[] {'z', 'a'})).containsExactly(1);
      assertThat(engine.get(Cf.RAFT, LocalKeys.regionState(5))).isNull();
    }
  }
}
