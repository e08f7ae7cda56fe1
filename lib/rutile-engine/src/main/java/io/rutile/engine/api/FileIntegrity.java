package io.rutile.engine.api;

import java.util.List;

/**
 * Finds an engine's corrupt data files and drops them. A failed read or compaction only marks a
 * file as suspect; the file counts as corrupt once it has also failed verification. Thread-safe.
 * All methods but {@link #setSuspectListener} may block on disk.
 */
public interface FileIntegrity {
  /** For engines without data files. */
  FileIntegrity NONE =
      new FileIntegrity() {
        @Override
        public void setSuspectListener(Runnable listener) {}

        @Override
        public List<DataFile> files() {
          return List.of();
        }

        @Override
        public void verify(String name) {}

        @Override
        public boolean recheck(CorruptFile file) {
          return false;
        }

        @Override
        public List<CorruptFile> verifySuspects() {
          return List.of();
        }

        @Override
        public boolean takeBlobCorruptionFlag() {
          return false;
        }

        @Override
        public DropResult drop(CorruptFile file) {
          return DropResult.DONE;
        }
      };

  record DataFile(String name, long bytes) {}

  /** The outcome of dropping a file. */
  enum DropResult {
    DONE,
    /** A compaction or an older snapshot still needs the file; retry later. */
    LATER,
    /** The file will be removed when the engine is closed. No other data is removed with it. */
    AT_CLOSE
  }

  /**
   * Sets the listener to call when {@link #verifySuspects} may have new results. The listener must
   * not block.
   */
  void setSuspectListener(Runnable listener);

  /** The SST files that the engine needs, whether or not they are on disk. */
  List<DataFile> files();

  /**
   * Reads a whole file and checks its checksums. If the file is corrupt, {@link #verifySuspects}
   * reports it.
   */
  void verify(String name);

  /**
   * Verifies a corrupt file again, provided that it failed only because it was unreadable and has
   * not been passed to {@link #drop}.
   *
   * @return whether the file is intact, and so no longer counts as corrupt
   */
  boolean recheck(CorruptFile file);

  /** Verifies the suspected files, and returns all corrupt files that the engine still needs. */
  List<CorruptFile> verifySuspects();

  /**
   * Whether a compaction has hit a corrupt value in a blob file since the last call. The value's
   * key is unknown, and can only be found by reading the values.
   */
  boolean takeBlobCorruptionFlag();

  /**
   * Removes the file without reading it. Other data of its column family within its range may be
   * removed too, and older versions may reappear there. So from the first call on, nothing may
   * depend on or write to that range, and the caller must delete the range after this call.
   */
  DropResult drop(CorruptFile file);
}
