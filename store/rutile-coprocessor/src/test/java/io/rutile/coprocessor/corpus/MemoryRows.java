package io.rutile.coprocessor.corpus;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.txn.mvcc.BlockScanner;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import io.rutile.txn.scan.RowBlocks;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory row store with one version per row and no locks. Rows are read by address, as in a
 * real store, through cursors that poison the memory of earlier entries.
 */
public final class MemoryRows implements RowStore {
  private static final long START_TS = 1;
  private static final long COMMIT_TS = 2;
  private static final int MAX_SHORT_VALUE = 255;

  private final MemoryKvEngine engine = new MemoryKvEngine();

  /** Loads lines of a hex key, a hex value and a note. */
  static MemoryRows read(Path file) throws IOException {
    MemoryRows store = new MemoryRows();
    for (String line : CorpusFiles.read(file).split("\n")) {
      String[] cells = line.split("\t");
      if (!line.startsWith("#") && cells.length > 1) {
        store.put(HexFormat.of().parseHex(cells[0]), HexFormat.of().parseHex(cells[1]));
      }
    }
    return store;
  }

  public void put(byte[] key, byte[] value) {
    byte[] encoded = KeyCodec.encode(key);
    boolean isShort = value.length <= MAX_SHORT_VALUE;
    WriteBatch batch = engine.newWriteBatch();
    if (!isShort) {
      batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(encoded, START_TS), value);
    }
    Write write = new Write(WriteType.PUT, START_TS, isShort ? value : null);
    batch.put(Cf.WRITE, KeyCodec.appendTimestamp(encoded, COMMIT_TS), write.encode());
    engine.write(batch, true);
  }

  @Override
  public BlockScanner open(boolean backward, boolean keyOnly, boolean commitTs) {
    return scanner(backward, keyOnly);
  }

  /** A view in which an index lookup can reach the rows with keys below {@code end}. */
  RowStore withLocalRowsBelow(byte[] end) {
    return new RowStore() {
      @Override
      public BlockScanner open(boolean backward, boolean keyOnly, boolean commitTs) {
        return scanner(backward, keyOnly);
      }

      @Override
      public @Nullable Location locate(byte[] key, KeyRange table) {
        Location location =
            new Location() {
              @Override
              public boolean contains(byte[] row) {
                return Arrays.compareUnsigned(row, end) < 0;
              }

              @Override
              public BlockScanner open(boolean keyOnly, boolean commitTs) {
                return scanner(false, keyOnly);
              }
            };
        return location.contains(key) ? location : null;
      }
    };
  }

  private BlockScanner scanner(boolean backward, boolean keyOnly) {
    return new RowBlocks(engine, ReadSpec.at(COMMIT_TS), backward, keyOnly, new ReadStatistics());
  }
}
