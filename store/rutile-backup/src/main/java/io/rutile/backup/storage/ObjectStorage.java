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

  /** The object from {@code offset} on. The caller closes the stream. */
  InputStream read(String name, long offset);

  /** At most {@code length} bytes from {@code offset} on. The caller closes the stream. */
  default InputStream read(String name, long offset, long length) {
    return new LimitedInputStream(read(name, offset), length);
  }

  /** A whole object, for small ones. */
  byte[] read(String name);

  /** The size of an object in bytes. */
  long size(String name);

  boolean exists(String name);

  /** The sorted names of all objects with this prefix. */
  List<String> list(String prefix);

  /** Removes an object, if it exists. */
  void delete(String name);

  @Override
  void close();
}
