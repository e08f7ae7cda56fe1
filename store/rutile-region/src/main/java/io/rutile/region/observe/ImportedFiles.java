package io.rutile.region.observe;

import io.rutile.engine.api.KvEngine;
import io.rutile.proto.importsstpb.SSTMeta;
import java.util.List;

/**
 * The SSTs that clients have uploaded to this store for ingestion. Called on workers, serially for
 * each region; may block on the disk.
 */
public interface ImportedFiles {
  /**
   * Ingests the SSTs of one command. May be called again for the same files when the entry is
   * replayed after a crash.
   *
   * @return false if a file is missing or corrupt, in which case nothing has changed
   */
  boolean ingest(KvEngine engine, List<SSTMeta> files);

  /** Releases files whose ingestion will never be replayed. */
  void release(List<SSTMeta> files);

  /** For a store that does not support imports. */
  ImportedFiles NONE =
      new ImportedFiles() {
        @Override
        public boolean ingest(KvEngine engine, List<SSTMeta> files) {
          return false;
        }

        @Override
        public void release(List<SSTMeta> files) {}
      };
}
