package io.rutile.backup.storage;

import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;

/**
 * Named objects that are there as a whole or not at all. Names have parts that are divided by
 * slashes. Every method fails with {@link StorageException}, and with nothing else.
 */
public interface ObjectStorage extends AutoCloseable {
  /** Stores a file; it may be moved. An object of that name is replaced. */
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

  /** Bytes of an object. */
  long size(String name);

  boolean exists(String name);

  /** The names of all objects that begin so, in order. */
  List<String> list(String prefix);

  /** Removes an object, if it exists. */
  void delete(String name);

  @Override
  void close();
}
