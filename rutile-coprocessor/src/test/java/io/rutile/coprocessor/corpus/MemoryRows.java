package io.rutile.coprocessor.corpus;

import io.rutile.coprocessor.scan.KeyRange;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.txn.mvcc.BlockScanner;
import io.rutile.txn.mvcc.RowSink;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A store of rows without versions and locks. */
public final class MemoryRows implements RowStore {
  private final NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);

  /** Lines of a key and a value in hex, and a note. */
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
    rows.put(key, value);
  }

  @Override
  public BlockScanner open(boolean backward, boolean keyOnly, boolean commitTs) {
    return new Scanner(backward, keyOnly);
  }

  /** The same rows, of which those with keys below {@code end} can be looked up by an index. */
  RowStore withPlaceUntil(byte[] end) {
    return new RowStore() {
      @Override
      public BlockScanner open(boolean backward, boolean keyOnly, boolean commitTs) {
        return new Scanner(backward, keyOnly);
      }

      @Override
      public @Nullable Place placeOf(byte[] key, KeyRange table) {
        Place place =
            new Place() {
              @Override
              public boolean has(byte[] row) {
                return Arrays.compareUnsigned(row, end) < 0;
              }

              @Override
              public BlockScanner open(boolean keyOnly, boolean commitTs) {
                return new Scanner(false, keyOnly);
              }
            };
        return place.has(key) ? place : null;
      }
    };
  }

  private final class Scanner implements BlockScanner {
    private final boolean backward;
    private final boolean keyOnly;
    private Iterator<Map.Entry<byte[], byte[]>> range =
        new TreeMap<byte[], byte[]>().entrySet().iterator();

    Scanner(boolean backward, boolean keyOnly) {
      this.backward = backward;
      this.keyOnly = keyOnly;
    }

    @Override
    public void begin(byte[] start, byte[] end) {
      NavigableMap<byte[], byte[]> part = rows.subMap(start, true, end, false);
      range = (backward ? part.descendingMap() : part).entrySet().iterator();
    }

    @Override
    public boolean fill(RowSink sink, int wanted) {
      while (sink.size() < wanted && !sink.isFull()) {
        if (!range.hasNext()) {
          return false;
        }
        Map.Entry<byte[], byte[]> row = range.next();
        sink.add(row.getKey(), keyOnly ? new byte[0] : row.getValue(), 0);
      }
      return true;
    }

    @Override
    public boolean get(byte[] key, RowSink sink) {
      byte[] value = rows.get(key);
      if (value != null) {
        sink.add(key, value, 0);
      }
      return value != null;
    }

    @Override
    public boolean sawUnsettled() {
      return false;
    }

    @Override
    public void close() {
      // Nothing is open.
    }
  }
}
