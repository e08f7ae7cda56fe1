package io.rutile.backup.storage;

import io.rutile.proto.backup.StorageBackend;

/** Opens the external storage that a request or task names. Simulations supply their own. */
@FunctionalInterface
public interface StorageOpener {
  /** Local directories and cloud object stores. */
  StorageOpener REAL =
      new StorageOpener() {
        @Override
        public ObjectStorage open(StorageBackend backend) {
          return Storages.open(backend);
        }

        @Override
        public ObjectStorage create(StorageBackend backend) {
          return Storages.create(backend);
        }
      };

  ObjectStorage open(StorageBackend backend);

  /** Opens the destination of a new backup, creating its directory if necessary. */
  default ObjectStorage create(StorageBackend backend) {
    return open(backend);
  }
}
