package io.rutile.backup.export;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.rate.RateLimiter;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstCompression;
import io.rutile.proto.backup.BackupRequest;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * What the workers of one request share.
 *
 * @param drafts names for files that are being made
 * @param pace of all bytes that the request writes
 * @param fileBytesMax of keys and values from which on a region goes on in another file
 */
record BackupTask(
    BackupRequest request,
    KvEngine engine,
    ObjectStorage storage,
    SstCompression compression,
    Supplier<Path> drafts,
    RateLimiter pace,
    long fileBytesMax) {
  Path draft() {
    return drafts.get();
  }

  static SstCompression compression(BackupRequest request) {
    SstCompression.Type type =
        switch (request.getCompressionType()) {
          case UNKNOWN, UNRECOGNIZED -> SstCompression.Type.FAMILY;
          case LZ4 -> SstCompression.Type.LZ4;
          case SNAPPY -> SstCompression.Type.SNAPPY;
          case ZSTD -> SstCompression.Type.ZSTD;
        };
    return new SstCompression(type, request.getCompressionLevel());
  }
}
