package io.rutile.backup.storage;

import io.rutile.proto.backup.StorageBackend;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Shares object store clients between requests. A restore sends one request per file, and a new
 * client for each would fetch a new access token, or repeat S3's region lookup. Thread-safe.
 */
public final class StorageCache implements StorageOpener {
  private static final int MAX_CLIENTS = 16;

  /** Oldest first. */
  private final SequencedMap<StorageBackend, SharedStorage> clients = new LinkedHashMap<>();

  @Override
  public ObjectStorage open(StorageBackend backend) {
    return backend.hasLocal() ? Storages.open(backend) : retain(backend);
  }

  private synchronized ObjectStorage retain(StorageBackend backend) {
    SharedStorage client =
        clients.computeIfAbsent(backend, key -> new SharedStorage(Storages.open(key)));
    client.refCount.incrementAndGet();
    if (clients.size() > MAX_CLIENTS) {
      clients.pollFirstEntry().getValue().close();
    }
    return client;
  }

  /** Drops the clients and their credentials. A client in use is closed by its last user. */
  public synchronized void clear() {
    clients.values().forEach(SharedStorage::close);
    clients.clear();
  }

  /** A reference-counted storage that each user closes once. The cache holds one reference. */
  private static final class SharedStorage implements ObjectStorage {
    private final ObjectStorage storage;
    private final AtomicInteger refCount = new AtomicInteger(1);

    SharedStorage(ObjectStorage storage) {
      this.storage = storage;
    }

    @Override
    public void write(String name, Path file) {
      storage.write(name, file);
    }

    @Override
    public void write(String name, byte[] content) {
      storage.write(name, content);
    }

    @Override
    public InputStream read(String name, long offset) {
      return storage.read(name, offset);
    }

    @Override
    public InputStream read(String name, long offset, long length) {
      return storage.read(name, offset, length);
    }

    @Override
    public byte[] read(String name) {
      return storage.read(name);
    }

    @Override
    public long size(String name) {
      return storage.size(name);
    }

    @Override
    public boolean exists(String name) {
      return storage.exists(name);
    }

    @Override
    public List<String> list(String prefix) {
      return storage.list(prefix);
    }

    @Override
    public void delete(String name) {
      storage.delete(name);
    }

    @Override
    public void close() {
      if (refCount.decrementAndGet() == 0) {
        storage.close();
      }
    }
  }
}
