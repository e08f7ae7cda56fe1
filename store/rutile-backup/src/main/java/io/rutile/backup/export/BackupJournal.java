package io.rutile.backup.export;

import io.rutile.backup.storage.StorageUrl;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.text.Texts;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.backup.File;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Consumer;

/**
 * Records this store's progress in recent backups, for the dashboard. A backup arrives as many
 * requests with the same destination and timestamp. Only the client knows whether the backup as a
 * whole succeeded. Thread-safe.
 */
public final class BackupJournal {
  private static final int MAX_ENTRIES = 50;
  private static final int MAX_TEXT_CHARS = 500;

  /**
   * @param destination the destination, without credentials
   * @param snapshotMillis physical time of the backup ts; 0 for RawKV
   * @param error the last error that the client does not simply retry, or empty
   */
  public record Entry(
      String destination,
      long snapshotMillis,
      boolean incremental,
      long startedMillis,
      long updatedMillis,
      boolean running,
      long files,
      long bytes,
      String error) {}

  private record Key(String destination, long startTs, long endTs) {}

  private static final class Progress {
    private long startedMillis;
    private long updatedMillis;
    private int requests;
    private long files;
    private long bytes;
    private String error = "";
  }

  private final Clock clock;
  private final SequencedMap<Key, Progress> backups = new LinkedHashMap<>();

  BackupJournal(Clock clock) {
    this.clock = clock;
  }

  /**
   * Returns the backups, newest first. Every store receives a backup's requests, so a store omits
   * the backups for which it had nothing to export. Otherwise a backup would look empty once the
   * stores that did export it have restarted.
   */
  public synchronized List<Entry> recent() {
    return backups.reversed().entrySet().stream()
        .map(backup -> entry(backup.getKey(), backup.getValue()))
        .filter(entry -> entry.running() || entry.files() > 0 || !entry.error().isEmpty())
        .toList();
  }

  private static Entry entry(Key key, Progress progress) {
    return new Entry(
        key.destination,
        TimeStamp.physicalMillis(key.endTs),
        key.startTs != 0 && key.startTs != key.endTs,
        progress.startedMillis,
        progress.updatedMillis,
        progress.requests > 0,
        progress.files,
        progress.bytes,
        progress.error);
  }

  /** Runs an export, which reports its responses to the consumer that it is given. */
  void track(BackupRequest request, Consumer<Consumer<BackupResponse>> export) {
    if (ScanMode.of(request) != ScanMode.EXPORT) {
      export.accept(_ -> {});
      return;
    }
    Progress progress = begin(request);
    try {
      export.accept(response -> add(progress, response));
    } finally {
      end(progress);
    }
  }

  private synchronized Progress begin(BackupRequest request) {
    String destination = StorageUrl.describe(request.getStorageBackend());
    Key key =
        new Key(
            Texts.abbreviate(destination, MAX_TEXT_CHARS),
            request.getStartVersion(),
            request.getEndVersion());
    Progress progress = backups.computeIfAbsent(key, _ -> new Progress());
    progress.updatedMillis = clock.wallMillis();
    if (progress.startedMillis == 0) {
      progress.startedMillis = progress.updatedMillis;
    }
    progress.requests++;
    if (backups.size() > MAX_ENTRIES) {
      backups.pollFirstEntry();
    }
    return progress;
  }

  private synchronized void add(Progress progress, BackupResponse response) {
    progress.updatedMillis = clock.wallMillis();
    progress.files += response.getFilesCount();
    progress.bytes += response.getFilesList().stream().mapToLong(File::getSize).sum();
    if (response.hasError()
        && !response.getError().hasRegionError()
        && !response.getError().hasKvError()) {
      progress.error = Texts.abbreviate(response.getError().getMsg(), MAX_TEXT_CHARS);
    }
  }

  private synchronized void end(Progress progress) {
    progress.updatedMillis = clock.wallMillis();
    progress.requests--;
  }
}
