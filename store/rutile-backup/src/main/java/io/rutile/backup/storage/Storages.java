package io.rutile.backup.storage;

import io.rutile.proto.backup.StorageBackend;
import java.nio.file.Path;

/** Opens the storage that a request names. A cloud's library loads on first use. Stateless. */
public final class Storages {
  /** S3's minimum part size. */
  public static final long PART_BYTES = 5 << 20;

  private Storages() {}

  /**
   * Opens the destination of a new backup, creating a missing directory. Only the command that
   * starts a backup does that: on a store, a missing directory means that the shared disk is not
   * mounted.
   */
  public static ObjectStorage create(StorageBackend backend) {
    if (backend.hasLocal()) {
      LocalFolder.create(Path.of(backend.getLocal().getPath()));
    }
    return open(backend);
  }

  public static ObjectStorage open(StorageBackend backend) {
    return open(backend, PART_BYTES);
  }

  /** For {@code partBytes}, see {@code backup.s3-multi-part-size}. */
  public static ObjectStorage open(StorageBackend backend, long partBytes) {
    return open(backend, partBytes, Retries.DEFAULT);
  }

  static ObjectStorage open(StorageBackend backend, long partBytes, Retries retries) {
    return switch (backend.getBackendCase()) {
      case LOCAL -> new LocalFolder(Path.of(backend.getLocal().getPath()));
      case S3 ->
          new S3Bucket(backend.getS3(), partBytes, new S3Connection(backend.getS3(), retries));
      case NOOP -> new NoopStorage();
      case GCS -> new GcsBucket(backend.getGcs(), retries);
      case AZURE_BLOB_STORAGE -> new AzureContainer(backend.getAzureBlobStorage(), retries);
      case HDFS ->
          throw StorageException.unsupported("HDFS is not supported; use a mounted directory");
      case CLOUD_DYNAMIC -> throw StorageException.unsupported("cloud_dynamic is not supported");
      case BACKEND_NOT_SET -> throw StorageException.unsupported("the request names no storage");
    };
  }
}
