package io.rutile.backup.storage;

import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/** {@code noop://}: discards what is written, to measure how fast a backup can be. */
final class NoopStorage implements ObjectStorage {
  @Override
  public void write(String name, Path file) {}

  @Override
  public void write(String name, byte[] content) {}

  private static StorageException absent(String name) {
    return StorageException.notFound(name, new NoSuchFileException(name));
  }

  @Override
  public InputStream read(String name, long offset) {
    throw absent(name);
  }

  @Override
  public byte[] read(String name) {
    throw absent(name);
  }

  @Override
  public long size(String name) {
    throw absent(name);
  }

  @Override
  public boolean exists(String name) {
    return false;
  }

  @Override
  public List<String> list(String prefix) {
    return List.of();
  }

  @Override
  public void delete(String name) {}

  @Override
  public void close() {}
}
