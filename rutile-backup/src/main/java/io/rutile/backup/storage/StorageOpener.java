package io.rutile.backup.storage;

import io.rutile.proto.backup.StorageBackend;

/** Opens the external storage that a request or task names. Simulations supply their own. */
@FunctionalInterface
public interface StorageOpener {
  /** Local folders and S3 buckets. */
  StorageOpener REAL = Storages::open;

  ObjectStorage open(StorageBackend backend);
}
