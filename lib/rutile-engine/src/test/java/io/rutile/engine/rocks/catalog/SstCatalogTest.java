package io.rutile.engine.rocks.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.engine.rocks.ffi.LevelFiles.Sst;
import io.rutile.engine.rocks.ffi.RocksLibrary;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstPartitionerFixedPrefixFactory;

class SstCatalogTest {
  private static final int FILES = 300;

  @TempDir Path directory;

  @Test
  void pagedListingReturnsEveryFileOnce() throws RocksDBException {
    RocksLibrary.load();
    try (var filePerKey = new SstPartitionerFixedPrefixFactory(Long.BYTES);
        Options options =
            new Options()
                .setCreateIfMissing(true)
                .setAllowFAllocate(false)
                .setLevelCompactionDynamicLevelBytes(false)
                .setSstPartitionerFactory(filePerKey);
        RocksDB database = RocksDB.open(options, directory.toString());
        CompactRangeOptions compactOptions = new CompactRangeOptions()) {
      for (int key = 0; key < FILES; key++) {
        database.put(Numbers.longBytes(key), Bytes.EMPTY);
      }
      database.compactRange(database.getDefaultColumnFamily(), null, null, compactOptions);
      SstCatalog catalog = new SstCatalog(directory, database, Options::new);

      List<String> unpaged = names(catalog.upperLevelFiles(database.getDefaultColumnFamily()));
      List<String> paged = names(catalog.upperLevelFiles(database.getDefaultColumnFamily()));

      assertThat(paged).hasSize(FILES).isEqualTo(unpaged);
    }
  }

  private static List<String> names(List<Sst> files) {
    return files.stream().map(Sst::name).toList();
  }
}
