package io.rutile.store.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.SstReader;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.RaftSnapshotData;
import io.rutile.proto.raftserverpb.SnapshotCFFile;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.tikv.Recording;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The snapshot formats of TiKV, Rutile and Rutile's first release. */
class SnapshotFormatsTest {
  private static final Region REGION = InitialStates.firstRegion(5, 6, 1);

  @TempDir Path directory;

  private final KvEngine sender = new MemoryKvEngine();
  private final KvEngine receiver = new MemoryKvEngine();
  private Path senderDir;
  private Path receiverDir;

  @BeforeEach
  void directories() throws IOException {
    senderDir = Files.createDirectory(directory.resolve("sent"));
    receiverDir = Files.createDirectory(directory.resolve("received"));
  }

  /** Builds a snapshot with keys in the default and lock CFs, and none in the write CF. */
  private Snapshot build() {
    try (WriteBatch batch = sender.newWriteBatch()) {
      for (int i = 0; i < 300; i++) {
        batch.put(Cf.DEFAULT, new byte[] {'z', (byte) (i / 100), (byte) (i % 100)}, new byte[i]);
        batch.put(Cf.LOCK, new byte[] {'z', (byte) (i / 100), (byte) (i % 100)}, new byte[i]);
      }
      batch.put(Cf.RAFT, LocalKeys.regionState(5), InitialStates.regionState(REGION).toByteArray());
      batch.put(Cf.RAFT, LocalKeys.applyState(5), InitialStates.applyState().toByteArray());
      sender.write(batch, true);
    }
    return Objects.requireNonNull(
        SnapshotBuilder.build(
            sender, bytes -> {}, senderDir, 5, region -> ConfState.getDefaultInstance()));
  }

  private SnapshotSource source(Snapshot snapshot) {
    return new SnapshotSource(
        sender,
        senderDir,
        SnapshotRegistry.keyOf(5, snapshot),
        SnapshotFiles.dataOf(snapshot),
        _ -> {});
  }

  private void receive(Snapshot snapshot, SnapshotSource source) {
    receive(snapshot, source, 777);
  }

  private void receive(Snapshot snapshot, SnapshotSource source, int chunkBytes) {
    List<SnapshotCFFile> files = SnapshotFiles.filesOf(SnapshotFiles.dataOf(snapshot));
    FileSnapshotSink sink =
        new FileSnapshotSink(
            DataFiles.PLAIN, receiverDir, SnapshotRegistry.keyOf(5, snapshot), files, () -> {});
    for (byte[] chunk = source.read(chunkBytes);
        chunk.length > 0;
        chunk = source.read(chunkBytes)) {
      sink.write(chunk);
    }
    source.close();
    sink.complete();
  }

  private static List<String> contents(KvEngine engine) {
    List<String> contents = new ArrayList<>();
    for (Cf cf : Cf.data()) {
      try (EngineIterator it =
          engine.iterator(cf, new byte[] {'z'}, new byte[] {'z' + 1}, ReadOptions.DEFAULT)) {
        for (it.seekToFirst(); it.valid(); it.next()) {
          contents.add(
              cf
                  + List.of(it.key().length, it.key()[1], it.key()[2]).toString()
                  + it.value().length);
        }
      }
    }
    return contents;
  }

  private static List<Path> files(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files.toList();
    }
  }

  @Test
  void allCfsAreListedAndEmptyOnesHaveNoFile() throws Exception {
    Snapshot snapshot = build();

    RaftSnapshotData data = SnapshotFiles.dataOf(snapshot);
    assertThat(data.getMeta().getCfFilesList())
        .extracting(SnapshotCFFile::getCf)
        .containsExactly("default", "lock", "write");
    SnapshotCFFile emptyCf = data.getMeta().getCfFiles(2);
    assertThat(emptyCf).isEqualTo(SnapshotCFFile.newBuilder().setCf("write").build());
    assertThat(files(senderDir)).hasSize(2);
    receive(snapshot, source(snapshot));
    SnapshotInstaller.install(receiver, receiverDir, snapshot, List.of());
    assertThat(contents(receiver)).hasSize(600).isEqualTo(contents(sender));
    assertThat(files(senderDir)).isEmpty();
    assertThat(files(receiverDir)).isEmpty();
  }

  /** Rutile's first release expects an SST for each listed CF, and fails on an empty one. */
  @Test
  void theLegacyFormatHasOnlyNonEmptySsts() throws Exception {
    Snapshot snapshot = build();
    SnapshotSource source = source(snapshot);

    RaftSnapshotData data = source.toLegacyFormat();

    assertThat(data.getMeta().getCfFilesList())
        .extracting(SnapshotCFFile::getCf)
        .containsExactly("default", "lock");
    Snapshot legacySnapshot = snapshot.toBuilder().setData(data.toByteString()).build();
    receive(legacySnapshot, source);
    for (Cf cf : List.of(Cf.DEFAULT, Cf.LOCK)) {
      Path file =
          SnapshotFiles.file(
              receiverDir,
              SnapshotFiles.Kind.INCOMING,
              SnapshotRegistry.keyOf(5, legacySnapshot),
              cf);
      try (SstReader reader = receiver.openSst(file)) {
        assertThat(reader.entryCount()).isEqualTo(300);
      }
    }
    SnapshotInstaller.install(receiver, receiverDir, legacySnapshot, List.of());
    assertThat(contents(receiver)).isEqualTo(contents(sender));
    assertThat(files(senderDir)).isEmpty();
  }

  @Test
  void aLargeCfMayHaveSeveralFiles() throws Exception {
    RaftSnapshotData.Builder data = RaftSnapshotData.newBuilder().setRegion(REGION);
    List<byte[]> fileContents = new ArrayList<>();
    for (byte i = 0; i < 3; i++) {
      Path sstFile = senderDir.resolve("part" + i);
      try (SstWriter writer = sender.newSstWriter(Cf.WRITE, sstFile)) {
        writer.put(new byte[] {'z', i, 0}, new byte[i]);
        writer.finish();
      }
      data.getMetaBuilder().addCfFiles(SnapshotFiles.describe(DataFiles.PLAIN, sstFile, Cf.WRITE));
      fileContents.add(Files.readAllBytes(sstFile));
    }
    Snapshot.Builder snapshot = Snapshot.newBuilder().setData(data.build().toByteString());
    snapshot.getMetadataBuilder().setIndex(9).setTerm(6);
    String key = SnapshotRegistry.keyOf(5, snapshot.build());
    for (boolean deleteOneFile : new boolean[] {true, false}) {
      FileSnapshotSink sink =
          new FileSnapshotSink(
              DataFiles.PLAIN, receiverDir, key, data.getMeta().getCfFilesList(), () -> {});
      fileContents.forEach(sink::write);
      sink.complete();
      if (deleteOneFile) {
        Files.delete(receiverDir.resolve("rev_" + key + "_write_3of3.sst"));
        assertThatThrownBy(
                () -> SnapshotInstaller.install(receiver, receiverDir, snapshot.build(), List.of()))
            .isInstanceOf(CorruptionException.class);
        assertThat(contents(receiver)).isEmpty();
      }
    }
    SnapshotInstaller.install(receiver, receiverDir, snapshot.build(), List.of());
    assertThat(contents(receiver)).hasSize(3);
    assertThat(files(receiverDir)).isEmpty();
  }

  @Test
  void aTruncatedPlainFileIsRejected() throws Exception {
    Path file = receiverDir.resolve("plain");
    Files.write(file, new byte[] {4, 'z', 1, 8, 1, 2, 0});
    assertThat(PlainFile.isPlain(DataFiles.PLAIN, file)).isTrue();
    assertThatThrownBy(() -> PlainFile.read(DataFiles.PLAIN, file, (key, value) -> {}))
        .isInstanceOf(SnapshotFiles.SnapshotException.class);
  }

  @Test
  void aTikvSnapshotIsInstalled() throws Exception {
    Recording.SentSnapshot tikv = new Recording().snapshot(4);
    Snapshot snapshot = tikv.head().getMessage().getSnapshot();
    String key = SnapshotRegistry.keyOf(4, snapshot);
    FileSnapshotSink sink =
        new FileSnapshotSink(
            DataFiles.PLAIN,
            receiverDir,
            key,
            SnapshotFiles.filesOf(SnapshotFiles.dataOf(snapshot)),
            () -> {});
    tikv.chunks().forEach(sink::write);
    sink.complete();
    try (KvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small())) {
      SnapshotInstaller.install(engine, receiverDir, snapshot, List.of());
      TreeMap<Cf, Integer> keys = new TreeMap<>();
      contents(engine).forEach(row -> keys.merge(Cf.valueOf(row.split("\\[")[0]), 1, Integer::sum));
      assertThat(keys).containsOnlyKeys(Cf.WRITE);
      assertThat(keys.get(Cf.WRITE)).isGreaterThanOrEqualTo(200);
    }
  }
}
