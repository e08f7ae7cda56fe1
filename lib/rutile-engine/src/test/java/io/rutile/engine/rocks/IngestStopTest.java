package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.rocks.ffi.RocksLibrary;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.EnvOptions;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

class IngestStopTest {
  private static final byte[] KEY = {1};
  private static final byte[] OTHER = {2};
  private static final byte[] INGESTED = {42};

  @TempDir Path directory;

  /**
   * Blocks each flush until a concurrent write has completed. A write stop would block that write.
   */
  private static final class WriteDuringFlush extends AbstractEventListener {
    final CompletableFuture<Void> flushing = new CompletableFuture<>();
    final CompletableFuture<Void> written = new CompletableFuture<>();

    WriteDuringFlush() {
      super(EnabledEventCallback.ON_FLUSH_BEGIN);
    }

    @Override
    public void onFlushBegin(RocksDB database, FlushJobInfo flush) {
      flushing.complete(null);
      written.join();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void writesContinueWhileAnOverlappingMemtableIsFlushed(boolean writeOverlaps) throws Exception {
    RocksLibrary.load();
    try (WriteDuringFlush listener = new WriteDuringFlush();
        Options options = new Options().setCreateIfMissing(true).setListeners(List.of(listener));
        RocksDB database = RocksDB.open(options, directory.resolve("db").toString());
        ExecutorService threads = Executors.newCachedThreadPool()) {
      database.delete(KEY);
      Ingest ingest =
          new Ingest(database, database.getDefaultColumnFamily(), List.of(sst(options)), true);
      Future<?> ingesting =
          threads.submit(() -> {
            ingest.run();
            return null;
          });
      try {
        listener.flushing.get(1, TimeUnit.MINUTES);
        threads
            .submit(() -> {
              database.put(writeOverlaps ? KEY : OTHER, OTHER);
              return null;
            })
            .get(1, TimeUnit.MINUTES);
      } finally {
        listener.written.complete(null);
      }
      ingesting.get();
      assertThat(database.get(KEY)).isEqualTo(INGESTED);
      assertThat(database.get(OTHER)).isEqualTo(writeOverlaps ? null : OTHER);
    }
  }

  private String sst(Options options) throws RocksDBException {
    String file = directory.resolve("new.sst").toString();
    try (EnvOptions environment = new EnvOptions();
        SstFileWriter writer = new SstFileWriter(environment, options)) {
      writer.open(file);
      writer.put(KEY, INGESTED);
      writer.finish();
    }
    return file;
  }
}
