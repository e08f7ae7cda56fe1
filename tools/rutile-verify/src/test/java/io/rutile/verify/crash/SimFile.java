package io.rutile.verify.crash;

import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;

/** The contents of a file of {@link SimFiles}, which its hard links share. */
final class SimFile {
  private byte[] contents = new byte[0];
  private byte[] durable = contents;

  int size() {
    return contents.length;
  }

  int read(ByteBuffer dst, int position) {
    if (position >= contents.length) {
      return -1;
    }
    int length = Math.min(dst.remaining(), contents.length - position);
    dst.put(contents, position, length);
    return length;
  }

  void write(ByteBuffer src, int position) {
    contents = Arrays.copyOf(contents, Math.max(contents.length, position + src.remaining()));
    src.get(contents, position, src.remaining());
  }

  void truncate(int size) {
    contents = Arrays.copyOf(contents, Math.min(contents.length, size));
  }

  void sync() {
    durable = contents;
  }

  void loseUnsynced() {
    contents = durable;
  }

  /** Returns a file's attributes, or a view of them. Only the file type and size are simulated. */
  static <T> T attributes(Class<T> type, boolean directory, long size) {
    return type.cast(
        Proxy.newProxyInstance(
            SimFile.class.getClassLoader(),
            new Class<?>[] {type},
            (_, method, _) ->
                switch (method.getName()) {
                  case "isDirectory" -> directory;
                  case "isRegularFile" -> !directory;
                  case "isSymbolicLink" -> false;
                  case "size" -> size;
                  case "permissions" -> PosixFilePermissions.fromString("rw-------");
                  case "setPermissions" -> null;
                  default -> throw new UnsupportedOperationException(method.getName());
                }));
  }
}
