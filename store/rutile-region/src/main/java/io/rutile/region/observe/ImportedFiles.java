package io.rutile.region.observe;

import io.rutile.engine.api.KvEngine;
import io.rutile.proto.importsstpb.SSTMeta;
import java.util.List;

/**
 * Files that clients have put on this store, so that a region takes them in as a whole. Called on
 * workers, one after the other for a region; may block on the disk.
 */
public interface ImportedFiles {
  /**
   * Has the engine take in the files of one command. May be asked again for files that it has taken
   * in before: a store does what it does not remember to have done.
   *
   * @return false when one of them is not here, or is damaged; nothing has changed then
   */
  boolean ingest(KvEngine engine, List<SSTMeta> files);

  /** The engine has the files, and the store will not ask for them again. */
  void release(List<SSTMeta> files);

  /** A store that takes no files from clients. */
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
