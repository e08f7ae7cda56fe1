package io.rutile.backup.storage;

import io.rutile.proto.backup.S3;
import io.rutile.proto.backup.StorageBackend;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Shares S3 connections between requests. A restore sends one request per file, and a new
 * connection for each would repeat the region lookup and the call to STS. Safe for use by any
 * thread.
 */
public final class StorageCache implements StorageOpener {
  private static final int CONNECTIONS_MAX = 16;

  /** Oldest first. */
  private final SequencedMap<S3, S3Connection> connections = new LinkedHashMap<>();

  @Override
  public ObjectStorage open(StorageBackend backend) {
    return backend.hasS3()
        ? new S3Bucket(backend.getS3(), Storages.PART_BYTES, retain(backend.getS3()))
        : Storages.open(backend);
  }

  private synchronized S3Connection retain(S3 s3) {
    S3Connection connection = connections.computeIfAbsent(s3, S3Connection::new).retain();
    if (connections.size() > CONNECTIONS_MAX) {
      connections.pollFirstEntry().getValue().close();
    }
    return connection;
  }

  /** Drops the connections and their credentials. One that is in use closes with its last user. */
  public synchronized void clear() {
    connections.values().forEach(S3Connection::close);
    connections.clear();
  }
}
