package io.rutile.store.heal;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CorruptFile;
import io.rutile.engine.api.WriteBatch;
import io.rutile.store.region.DataKeys;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Confirmed corruption on this store. It is tied to a key range, not to a region, so it follows
 * splits and merges.
 */
sealed interface Corruption {
  /** Describes the corruption, for the administrator. */
  String cause();

  /** The key range in which all local replicas must be replaced. */
  KeyRange range();

  /** The metric label. */
  String type();

  /**
   * Whether the store can repair the corruption. Otherwise it is only reported to the
   * administrator, and the replicas are kept.
   */
  default boolean isRepairable() {
    return true;
  }

  static Corruption of(CorruptFile file, Supplier<Optional<String>> rebuildBlocker) {
    byte[] start = file.range().start();
    byte[] end = file.range().end();
    if (file.cf() == Cf.RAFT || start.length == 0 || start[0] < DataKeys.PREFIX) {
      return new MetadataSst(file, rebuildBlocker.get().orElse(null));
    }
    // A file's range includes the end of a range deletion, which may be the end of all data.
    byte[] from = start[0] == DataKeys.PREFIX ? DataKeys.origin(start) : Bytes.EMPTY;
    byte[] to = end[0] == DataKeys.PREFIX ? DataKeys.origin(end) : Bytes.EMPTY;
    return new DataSst(file, new KeyRange(from, to));
  }

  /** An SST file of region data. */
  record DataSst(CorruptFile file, KeyRange range) implements Corruption {
    /**
     * Deletes the file's key range. The largest key is deleted separately, since its successor is
     * not a valid bound.
     */
    void deleteKeys(WriteBatch batch) {
      byte[] start = DataKeys.of(range.start());
      byte[] end = DataKeys.endOf(range.end());
      if (end[end.length - 1] == 0) {
        end = Arrays.copyOf(end, end.length - 1);
        batch.delete(file.cf(), end);
      }
      if (Bytes.compare(start, end) < 0) {
        batch.deleteRange(file.cf(), start, end);
      }
    }

    @Override
    public String cause() {
      return file.reason();
    }

    @Override
    public String type() {
      return "sst";
    }
  }

  /**
   * A replica that is unreadable although its SST files are intact, because a value in a blob file
   * is corrupt.
   */
  record Unreadable(KeyRange range, String cause) implements Corruption {
    @Override
    public String type() {
      return "blob";
    }
  }

  /** A replica whose data differs from that of the majority. */
  record Diverged(KeyRange range, String cause) implements Corruption {
    @Override
    public String type() {
      return "replica";
    }
  }

  /**
   * An SST file that holds the store's metadata. All replicas are moved away, and the store is
   * rebuilt.
   *
   * @param rebuildBlocker the reason why the store cannot be rebuilt, or null if it can
   */
  record MetadataSst(CorruptFile file, @Nullable String rebuildBlocker) implements Corruption {
    @Override
    public boolean isRepairable() {
      return rebuildBlocker == null;
    }

    @Override
    public KeyRange range() {
      return new KeyRange(Bytes.EMPTY, Bytes.EMPTY);
    }

    @Override
    public String cause() {
      return file.reason()
          + " (the store's own metadata"
          + (rebuildBlocker == null
              ? ")"
              : "; the store is not rebuilt because " + rebuildBlocker + ")");
    }

    @Override
    public String type() {
      return "metadata";
    }
  }
}
