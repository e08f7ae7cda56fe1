package io.rutile.backup.storage;

import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;

/**
 * A store of named objects, each written atomically. Names are slash-separated paths. Methods fail
 * only with {@link StorageException}.
 */
public interface ObjectStorage extends AutoCloseable {
  /** Stores a file, possibly by moving it. Replaces any object of that name. */
  void write(String name, Path file);

  void write(String name, byte[] content);

  /** Opens an object at {@code offset}. The caller closes the stream. */
  InputStream read(String name, long offset);

  /** Opens at most {@code length} bytes at {@code offset}. The caller closes the stream. */
  default InputStream read(String name, long offset, long length) {
    return new LimitedInputStream(read(name, offset), length);
  }

  /** Reads a whole object into memory. Intended for small objects. */
  byte[] read(String name);

  /** Returns the size of an object in bytes. */
  long size(String name);

  boolean exists(String name);

  /** Returns the sorted names of all objects with this prefix. */
  List<String> list(String prefix);

  /** Removes an object, if it exists. */
  void delete(String name);

  @Override
  void close();
}
