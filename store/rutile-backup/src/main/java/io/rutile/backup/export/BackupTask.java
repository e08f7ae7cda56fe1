package io.rutile.backup.export;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.rate.RateLimiter;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstCompression;
import io.rutile.proto.backup.BackupRequest;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * The state shared by the workers of one request.
 *
 * @param tempFiles supplies paths for temporary SST files
 * @param limiter throttles all bytes that the request writes
 * @param maxFileBytes bytes of keys and values after which a region continues in another file
 */
record BackupTask(
    BackupRequest request,
    BackupEndpoint.Dependencies deps,
    ObjectStorage storage,
    Supplier<Path> tempFiles,
    RateLimiter limiter,
    long maxFileBytes) {
  KvEngine engine() {
    return deps.engine();
  }

  Path newTempFile() {
    return tempFiles.get();
  }

  SstCompression compression() {
    SstCompression.Type type =
        switch (request.getCompressionType()) {
          case UNKNOWN, UNRECOGNIZED -> SstCompression.Type.CF_DEFAULT;
          case LZ4 -> SstCompression.Type.LZ4;
          case SNAPPY -> SstCompression.Type.SNAPPY;
          case ZSTD -> SstCompression.Type.ZSTD;
        };
    return new SstCompression(type, request.getCompressionLevel());
  }
}
