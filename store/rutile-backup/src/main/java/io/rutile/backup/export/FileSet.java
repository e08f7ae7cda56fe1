package io.rutile.backup.export;

import io.rutile.engine.api.Cf;
import io.rutile.proto.backup.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The SST files for one key range of a region, one per CF with entries. Owned by one thread. */
final class FileSet implements AutoCloseable {
  private final BackupTask task;
  private final Map<Cf, TableFile> files = new EnumMap<>(Cf.class);

  FileSet(BackupTask task) {
    this.task = task;
  }

  void add(Row row) {
    for (Row.Entry entry : row.entries()) {
      file(entry.cf()).put(entry.key(), entry.value());
    }
    file(row.checksumCf()).count(row);
  }

  private TableFile file(Cf cf) {
    return files.computeIfAbsent(cf, fileCf -> new TableFile(task, fileCf));
  }

  long bytes() {
    return files.values().stream().mapToLong(TableFile::bytes).sum();
  }

  void finish() {
    files.values().forEach(TableFile::finish);
  }

  /** Uploads the files. The default CF's file comes before the write CF's, as BR expects. */
  List<File> save(String name) throws IOException {
    List<File> saved = new ArrayList<>();
    for (TableFile file : files.values()) {
      saved.add(file.save(name));
    }
    return saved;
  }

  @Override
  public void close() {
    files.values().forEach(TableFile::close);
  }
}
