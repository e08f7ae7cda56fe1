package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.DataFiles;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RaftSnapshotData;
import io.rutile.proto.raftserverpb.SnapshotCFFile;
import io.rutile.proto.raftserverpb.SnapshotMeta;
import io.rutile.store.region.InitialStates;
import io.rutile.store.snapshot.SnapshotFiles;
import io.rutile.store.snapshot.SnapshotRegistry;
import io.rutile.store.snapshot.SnapshotSink;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * Fuzzes an incoming snapshot's metadata and file contents. The snapshot may be delivered only if
 * the two match, and a rejected snapshot must leave no files behind.
 */
final class SnapshotTarget implements FuzzTarget {
  private final Path directory;

  SnapshotTarget(Path directory) {
    this.directory = directory;
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String name() {
    return "snapshot";
  }

  @Override
  public List<byte[]> seeds() {
    byte[] first = {1, 2, 3, 4, 5};
    byte[] second = {6, 7};
    RaftSnapshotData data =
        RaftSnapshotData.newBuilder()
            .setRegion(InitialStates.firstRegion(1, 2, 3))
            .setFileSize(first.length + second.length)
            .setMeta(
                SnapshotMeta.newBuilder()
                    .addCfFiles(file("default", first))
                    .addCfFiles(file("write", second)))
            .build();
    RaftSnapshotData small =
        data.toBuilder()
            .setMeta(SnapshotMeta.newBuilder().addCfFiles(file("lock", second)))
            .build();
    SnapshotCFFile negativeSize = file("write", second).toBuilder().setSize(-5).build();
    RaftSnapshotData withNegativeSize =
        data.toBuilder().setMeta(SnapshotMeta.newBuilder().addCfFiles(negativeSize)).build();
    RaftSnapshotData withRaftCf =
        data.toBuilder()
            .setMeta(SnapshotMeta.newBuilder().addCfFiles(file("raft", second)))
            .build();
    return List.of(
        CompositeInput.join(data.toByteArray(), new byte[] {1, 2, 3, 4, 5, 6, 7}),
        CompositeInput.join(small.toByteArray(), second),
        CompositeInput.join(withNegativeSize.toByteArray(), second),
        CompositeInput.join(withRaftCf.toByteArray(), second));
  }

  private static SnapshotCFFile file(String cf, byte[] content) {
    CRC32 crc = new CRC32();
    crc.update(content);
    return SnapshotCFFile.newBuilder()
        .setCf(cf)
        .setSize(content.length)
        .setChecksum((int) crc.getValue())
        .build();
  }

  @Override
  public void check(byte[] input) {
    byte[][] parts = CompositeInput.split(input, 2);
    RaftMessage head =
        RaftMessage.newBuilder()
            .setRegionId(1)
            .setMessage(
                Message.newBuilder()
                    .setSnapshot(
                        Snapshot.newBuilder().setData(UnsafeByteOperations.unsafeWrap(parts[0]))))
            .build();
    SnapshotRegistry registry =
        new SnapshotRegistry(DataFiles.PLAIN, directory, 1, 1, Clock.system());
    List<RaftMessage> delivered = new ArrayList<>();
    SnapshotSink sink;
    try {
      sink = registry.receive(head, delivered::add);
    } catch (CorruptionException | SnapshotFiles.SnapshotException e) {
      assertThat(registry.receivingCount()).isZero();
      return;
    }
    try {
      sink.write(parts[1]);
      sink.complete();
      assertThat(delivered).containsExactly(head);
      assertThat(storedBytes()).isEqualTo(parts[1].length);
      registry.discard(SnapshotRegistry.keyOf(1, head.getMessage().getSnapshot()));
    } catch (SnapshotFiles.SnapshotException e) {
      assertThat(delivered).isEmpty();
      sink.abort();
    }
    assertThat(registry.receivingCount()).isZero();
    assertThat(storedBytes()).as("bytes left behind").isZero();
  }

  private long storedBytes() {
    try (Stream<Path> files = Files.list(directory)) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
