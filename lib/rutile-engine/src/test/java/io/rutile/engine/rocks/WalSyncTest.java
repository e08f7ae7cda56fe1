package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.rocks.ffi.RocksLibrary;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

class WalSyncTest {
  @Test
  void eachSwitchReturnsThePreviousWal(@TempDir Path directory) throws Exception {
    RocksLibrary.load();
    try (WalSync sync = new WalSync(directory);
        Options options = new Options().setCreateIfMissing(true);
        FlushOptions flush = new FlushOptions();
        RocksDB database = RocksDB.open(options, directory.toString())) {
      database.disableFileDeletions();
      for (int round = 0; round < 3; round++) {
        if (round == 1) {
          sync.onOpened(database); // Until this call, the WAL sync has to list the directory.
        }
        Path written = EngineDirectory.walFiles(directory).getFirst();
        assertThat(sync.takePrevious()).isEmpty();
        database.put(new byte[] {1}, new byte[] {2});
        database.flush(flush);
        assertThat(sync.takePrevious()).contains(written);
      }
    }
  }
}
