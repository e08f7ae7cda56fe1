package io.rutile.meta;

import io.rutile.base.error.CorruptionException;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.eraftpb.SnapshotMetadata;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import io.rutile.raft.log.SnapshotTemporarilyUnavailableException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a member's snapshot file. The log always continues from this snapshot, and the file is
 * rewritten at every membership change. The leader can therefore stream the existing file to a
 * lagging member, without building a snapshot on the heap.
 *
 * <p>Owned by: the store's thread.
 */
final class SnapshotStore {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotStore.class);

  private final Path path;
  private final MessageFile<MetaSnapshot> file;
  private SnapshotMetadata saved = SnapshotMetadata.getDefaultInstance();

  SnapshotStore(Path directory) {
    this.path = directory.resolve(MetaStoreOptions.SNAPSHOT_FILE);
    this.file = fileAt(path);
  }

  static MessageFile<MetaSnapshot> fileAt(Path path) {
    return new MessageFile<>(path, MessageFile.SNAPSHOT_MAGIC, new SnapshotParser());
  }

  /** Returns null if there is no snapshot yet. */
  @Nullable MetaSnapshot load() {
    MetaSnapshot stored = file.load();
    if (stored != null) {
      saved = metadata(SnapshotCheck.validate(stored));
    }
    return stored;
  }

  void save(MetaSnapshot snapshot) {
    file.save(snapshot);
    saved = metadata(snapshot);
  }

  /** Loads a received file, and replaces this member's file with it only if it is valid. */
  MetaSnapshot install(Path received, SnapshotMetadata expected) {
    MetaSnapshot snapshot = SnapshotCheck.validate(Objects.requireNonNull(fileAt(received).load()));
    if (!metadata(snapshot).equals(expected)) {
      throw new CorruptionException(
          "PD:etcd:ErrSnapshotCorrupt",
          received + " is not the snapshot that the leader announced");
    }
    try {
      file.replaceWith(received);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + path, e);
    }
    saved = expected;
    return snapshot;
  }

  private static SnapshotMetadata metadata(MetaSnapshot snapshot) {
    return SnapshotMetadata.newBuilder()
        .setConfState(snapshot.getConfState())
        .setIndex(snapshot.getAppliedIndex())
        .setTerm(snapshot.getAppliedTerm())
        .build();
  }

  long index() {
    return saved.getIndex();
  }

  /**
   * Describes the file to the Raft core. Member IDs are never reused, so any snapshot that lists
   * the receiver is recent enough.
   */
  Snapshot describe(long to) {
    if (!MembershipChanges.contains(saved.getConfState(), to)) {
      throw new SnapshotTemporarilyUnavailableException("the member is still being added");
    }
    return Snapshot.newBuilder().setMetadata(saved).build();
  }

  /**
   * Opens the file for a snapshot returned by {@link #describe}. Returns null if the file has been
   * replaced since, or cannot be read.
   */
  @Nullable InputStream open(Snapshot snapshot, Runnable rewrite) {
    try {
      return snapshot.getMetadata().equals(saved) ? Files.newInputStream(path) : null;
    } catch (IOException e) {
      LOG.warn("failed to open the PD snapshot; rewriting it", e);
      rewrite.run();
      return null;
    }
  }
}
