package io.rutile.client;

import static java.util.Objects.requireNonNull;

import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.transfer.Checkpoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Exports, imports and deletes any number of keys in bounded memory.
 *
 * <pre>{@code
 * Bulk.of(production).exportTo(file, Range.prefix(Bytes.of("order/")));
 * try (InputStream in = Files.newInputStream(file)) {
 *   Bulk.of(staging).importFrom(in);
 * }
 * }</pre>
 *
 * <p>The format is one JSON object per line, in key order: {@code {"key":"a","value":"b"}}. What is
 * not printable UTF-8 appears in hexadecimal, as {@code key_hex} or {@code value_hex}.
 *
 * <p>Imports and deletions are not atomic. Except for raw keys, they use many small transactions,
 * so watches and log backups see them. Immutable: each {@code with} method returns a changed copy.
 */
public final class Bulk {
  /**
   * The result of an export.
   *
   * @param entries the number of lines
   * @param timestamp the snapshot's timestamp, from which a watch can continue; empty for raw keys
   */
  public record Export(long entries, OptionalLong timestamp) {}

  final Rutile db;
  final boolean raw;
  final LongConsumer progress;
  final @Nullable Long timestamp;
  private final @Nullable Path checkpoint;

  private Bulk(
      Rutile db,
      boolean raw,
      LongConsumer progress,
      @Nullable Long timestamp,
      @Nullable Path checkpoint) {
    this.db = requireNonNull(db, "db");
    this.raw = raw;
    this.progress = requireNonNull(progress, "progress");
    this.timestamp = timestamp;
    this.checkpoint = checkpoint;
  }

  /** Returns the operations on a client's transactional keys. */
  public static Bulk of(Rutile db) {
    return new Bulk(db, false, entries -> {}, null, null);
  }

  /**
   * Returns the operations on a client's raw keys. A raw export is not a snapshot, and omits TTLs.
   */
  public static Bulk ofRaw(Rutile db) {
    return new Bulk(db, true, entries -> {}, null, null);
  }

  /**
   * Reports the number of completed entries to {@code listener}, on the calling thread, after each
   * batch of entries. If the listener throws, the operation stops.
   */
  public Bulk withProgress(LongConsumer listener) {
    return new Bulk(db, raw, listener, timestamp, checkpoint);
  }

  /**
   * Exports the snapshot at an earlier timestamp instead of the present one.
   *
   * @throws IllegalStateException for raw keys
   */
  public Bulk withTimestamp(long snapshotTimestamp) {
    if (raw) {
      throw new IllegalStateException("raw keys have no history");
    }
    return new Bulk(db, false, progress, snapshotTimestamp, checkpoint);
  }

  /**
   * Makes an import, or an export to a file, resumable: after any failure or crash, the same call
   * continues where it stopped. Progress is saved in {@code file}, which is deleted on completion.
   * An unfinished export holds back GC for another hour.
   */
  public Bulk withCheckpoint(Path file) {
    return new Bulk(db, raw, progress, timestamp, requireNonNull(file, "file"));
  }

  /**
   * Writes one snapshot of a range to a file, which is created or replaced only once the export is
   * complete. The export holds back GC while it runs, if the client has permission to do so.
   *
   * @throws SnapshotTooOldException if GC has passed the snapshot
   * @throws IllegalArgumentException if the checkpoint belongs to a different export
   */
  public Export exportTo(Path file, Range range) throws IOException {
    return new Exporter(this, range).toFile(file);
  }

  /**
   * Like {@link #exportTo(Path, Range)}, for a stream, which it flushes and leaves open.
   *
   * @throws IllegalStateException if a checkpoint is set
   */
  public Export exportTo(OutputStream out, Range range) throws IOException {
    if (checkpoint != null) {
      throw new IllegalStateException("only an export to a file can be resumed");
    }
    return new Exporter(this, range).toStream(out);
  }

  /**
   * Writes the entries of an export, overwriting existing keys. The lines may be in any order, and
   * the last one for a key wins. Empty lines, CRLF and a UTF-8 or UTF-16 byte order mark are
   * accepted. The stream stays open.
   *
   * @return the number of entries, including those written by earlier runs of a resumed import
   * @throws ImportException if a line is invalid, or reading or writing fails midway
   * @throws IllegalArgumentException if the checkpoint belongs to a different input or destination
   */
  public long importFrom(InputStream in) throws IOException {
    return new Importer(this, in).run();
  }

  /**
   * Deletes the keys of a range, in ascending order. A key that is written meanwhile may remain. To
   * resume after a failure, call it again.
   *
   * @return the number of keys that it found and deleted
   */
  public long deleteRange(Range range) {
    long deleted = 0;
    for (Range remaining = range; ; ) {
      // Each group of deletes reads from a new snapshot, so a long deletion does not fall behind
      // the GC safe point.
      WriteRound round = new WriteRound();
      for (KeyValue entry :
          (raw ? db.raw() : db.snapshot())
              .scan(remaining)
              .keysOnly()
              .limit(WriteRound.MAX_ENTRIES)) {
        round.add(entry);
        remaining = remaining.after(entry.key());
        if (round.isFull()) {
          break;
        }
      }
      if (round.entries().isEmpty()) {
        return deleted;
      }
      Calls.awaitWrite(round.delete(db, raw));
      deleted += round.entries().size();
      progress.accept(deleted);
    }
  }

  /** Returns the checkpoint for a job on this client's keys, or empty if no file is set. */
  Optional<Checkpoint> checkpoint(String job) {
    Router router = db.router();
    String scope =
        (raw ? "raw" : "transactional")
            + " keys of cluster "
            + Long.toUnsignedString(router.cluster().pd().clusterId())
            + router.keyspace().id().map(id -> ", keyspace " + id).orElse("");
    return Optional.ofNullable(checkpoint).map(file -> new Checkpoint(file, job + ", " + scope));
  }
}
