package io.rutile.backup.log;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageException;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** An in-memory object storage that runs a hook before each write or delete. */
public final class FakeStorage implements ObjectStorage {
  final SortedMap<String, byte[]> objects = new TreeMap<>();
  Consumer<String> beforeChange = name -> {};

  /** Makes all further writes and deletes under the prefix fail. */
  void failChanges(String prefix, String message) {
    beforeChange =
        name -> {
          if (name.startsWith(prefix)) {
            throw StorageException.invalidRequest(message);
          }
        };
  }

  /** Makes all further overwrites and deletes fail, as under a retention policy. */
  public void enableRetentionPolicy() {
    beforeChange =
        name -> {
          if (exists(name)) {
            throw StorageException.invalidRequest("retentionPolicyNotMet: " + name);
          }
        };
  }

  void recover() {
    beforeChange = name -> {};
  }

  @Override
  public void write(String name, Path file) {
    throw new UnsupportedOperationException("a log is written from memory");
  }

  @Override
  public void write(String name, byte[] content) {
    beforeChange.accept(name);
    objects.put(name, content);
  }

  @Override
  public InputStream read(String name, long offset) {
    byte[] content = read(name);
    return new ByteArrayInputStream(content, (int) offset, content.length - (int) offset);
  }

  @Override
  public byte[] read(String name) {
    byte[] content = objects.get(name);
    if (content == null) {
      throw StorageException.invalidRequest(name + " does not exist");
    }
    return content;
  }

  @Override
  public long size(String name) {
    return read(name).length;
  }

  @Override
  public boolean exists(String name) {
    return objects.containsKey(name);
  }

  @Override
  public List<String> list(String prefix) {
    return objects.keySet().stream().filter(name -> name.startsWith(prefix)).toList();
  }

  @Override
  public void delete(String name) {
    beforeChange.accept(name);
    objects.remove(name);
  }

  @Override
  public void close() {}
}
