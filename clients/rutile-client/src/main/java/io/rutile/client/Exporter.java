package io.rutile.client;

import io.rutile.client.internal.transfer.Checkpoint;
import io.rutile.client.internal.transfer.JsonLines;
import io.rutile.client.internal.transfer.PartialExport;
import io.rutile.client.internal.txn.GcHold;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Runs one export for {@link Bulk}. The checkpoint file stores only the snapshot timestamp and an
 * export ID. The ID is part of the names of the partial output file and of the service safe point
 * ({@link GcHold}) that protects the snapshot from GC. A resumed export continues after the partial
 * file's last complete line. Owned by the calling thread.
 */
final class Exporter {
  private static final Duration SERVICE_SAFE_POINT_TTL = Duration.ofMinutes(5);
  private static final Duration RESUMABLE_SERVICE_SAFE_POINT_TTL = Duration.ofHours(1);
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int PROGRESS_BYTES = 256 << 10;

  private final Bulk bulk;
  private final Range range;
  private final Optional<Checkpoint> checkpoint;
  private final boolean resumed;
  private final Checkpoint.State state;

  /** Null for raw keys. */
  private final @Nullable Snapshot snapshot;

  Exporter(Bulk bulk, Range range) throws IOException {
    this.bulk = bulk;
    this.range = range;
    this.checkpoint =
        bulk.checkpoint(
            "export of ["
                + range.start().toHex()
                + ", "
                + range.end().toHex()
                + ")"
                + (bulk.timestamp == null ? "" : " at " + bulk.timestamp));
    Optional<Checkpoint.State> saved =
        checkpoint.isPresent() ? checkpoint.get().load() : Optional.empty();
    long now = bulk.db.timestamp();
    this.resumed = saved.isPresent();
    this.state =
        saved.orElse(new Checkpoint.State(bulk.timestamp == null ? now : bulk.timestamp, now));
    this.snapshot = bulk.raw ? null : bulk.db.snapshot(state.position());
  }

  Bulk.Export toStream(OutputStream out) throws IOException {
    Optional<GcHold> gcHold = holdGc(SERVICE_SAFE_POINT_TTL);
    try {
      return write(out, range, 0);
    } finally {
      gcHold.ifPresent(GcHold::release);
    }
  }

  Bulk.Export toFile(Path file) throws IOException {
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      return toDevice(file);
    }
    Path target = Files.exists(file) ? file.toRealPath() : file.toAbsolutePath();
    return checkpoint.isPresent()
        ? exportWithCheckpoint(target, checkpoint.get())
        : exportWithoutCheckpoint(target);
  }

  /** Writes directly to a pipe or device, which must not be replaced by a regular file. */
  private Bulk.Export toDevice(Path file) throws IOException {
    if (checkpoint.isPresent()) {
      throw new IllegalArgumentException(
          "only an export to a regular file can be resumed: " + file);
    }
    try (OutputStream out = Files.newOutputStream(file)) {
      return toStream(out);
    }
  }

  private Bulk.Export exportWithoutCheckpoint(Path target) throws IOException {
    Path path = target.resolveSibling(target.getFileName() + ".partial");
    try (PartialExport partial = new PartialExport(path)) {
      try {
        partial.clear();
        partial.inheritPermissions(target);
        Bulk.Export export = toStream(partial.out());
        partial.publish(target);
        return export;
      } catch (IOException | RuntimeException e) {
        Files.deleteIfExists(path);
        throw e;
      }
    }
  }

  private Bulk.Export exportWithCheckpoint(Path target, Checkpoint checkpointFile)
      throws IOException {
    if (checkpointFile.file().toAbsolutePath().normalize().equals(target.normalize())) {
      throw new IllegalArgumentException("the checkpoint and the export must be different files");
    }
    Path path = target.resolveSibling(target.getFileName() + "." + state.tag() + ".partial");
    Optional<GcHold> gcHold = holdGc(RESUMABLE_SERVICE_SAFE_POINT_TTL);
    boolean resumable = resumed;
    try (PartialExport partial = new PartialExport(path)) {
      partial.inheritPermissions(target);
      checkpointFile.save(state);
      resumable = true;
      PartialExport.RecoveredPrefix recovered = partial.recover();
      Range remaining = recovered.lastKey().map(key -> range.after(Bytes.wrap(key))).orElse(range);
      Bulk.Export export = write(partial.out(), remaining, recovered.entries());
      partial.publish(target);
      checkpointFile.delete();
      resumable = false;
      return export;
    } finally {
      if (resumable) {
        gcHold.ifPresent(GcHold::abandon);
      } else {
        gcHold.ifPresent(GcHold::release);
        Files.deleteIfExists(path);
      }
    }
  }

  private Optional<GcHold> holdGc(Duration ttl) {
    try {
      return Optional.ofNullable(snapshot).map(s -> s.holdGc("rutile-export-" + state.tag(), ttl));
    } catch (SnapshotTooOldException e) {
      throw resumed
          ? new SnapshotTooOldException(
              e.getMessage()
                  + "; delete "
                  + checkpoint.orElseThrow().file()
                  + " and the partial file to start again")
          : e;
    }
  }

  private Bulk.Export write(OutputStream destination, Range remaining, long entriesBefore)
      throws IOException {
    OutputStream out = new BufferedOutputStream(destination, BUFFER_BYTES);
    long entries = entriesBefore;
    long unreportedBytes = 0;
    for (KeyValue entry : (snapshot == null ? bulk.db.raw() : snapshot).scan(remaining)) {
      byte[] line = JsonLines.format(entry.key().array(), entry.value().array());
      out.write(line);
      entries++;
      unreportedBytes += line.length;
      if (unreportedBytes >= PROGRESS_BYTES) {
        unreportedBytes = 0;
        bulk.progress.accept(entries);
      }
    }
    out.flush();
    bulk.progress.accept(entries);
    return new Bulk.Export(
        entries, snapshot == null ? OptionalLong.empty() : OptionalLong.of(snapshot.timestamp()));
  }
}
