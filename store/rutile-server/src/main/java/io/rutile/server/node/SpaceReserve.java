package io.rutile.server.node;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A placeholder file that reserves disk space, so that a store that filled its disk can restart:
 * each start deletes the file first, since replaying the log needs space. An administrator may
 * delete it in an emergency. Its name and its share of {@code storage.reserve-space} are as in
 * TiKV.
 */
final class SpaceReserve {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceReserve.class);
  private static final String FILE = "space_placeholder_file";
  private static final int RESERVE_DIVISOR = 5;

  /** {@code O_RDWR | O_CREAT} on Linux. */
  private static final int READ_WRITE_CREATE = 0102;

  private static final int OWNER_READ_WRITE = 0600;

  private SpaceReserve() {}

  /** Releases the space. Call it before anything in the directory is opened. */
  static void release(Path dataDirectory) throws IOException {
    Files.deleteIfExists(dataDirectory.resolve(FILE));
  }

  /**
   * Reserves the space, unless less than {@code reservedBytes} is free, in which case the store
   * needs the remaining space. Does nothing on systems without {@code posix_fallocate}, such as
   * macOS.
   *
   * @param reservedBytes {@code storage.reserve-space}; 0 reserves nothing
   */
  static void reserve(Path dataDirectory, long reservedBytes) throws IOException {
    long bytes = reservedBytes / RESERVE_DIVISOR;
    if (bytes == 0 || Linker.nativeLinker().defaultLookup().find("posix_fallocate").isEmpty()) {
      return;
    }
    Path file = dataDirectory.resolve(FILE);
    if (dataDirectory.toFile().getUsableSpace() <= reservedBytes || !allocate(file, bytes)) {
      Files.deleteIfExists(file);
      LOG.atWarn()
          .addKeyValue("path", file)
          .addKeyValue("bytes", bytes)
          .log("failed to allocate the space placeholder file, disk may be almost full");
    }
  }

  /** Allocates a new file's blocks without writing them. Returns false if that fails. */
  @SuppressWarnings("restricted") // Java can only set a file's length, not allocate its blocks.
  private static boolean allocate(Path file, long bytes) {
    Linker linker = Linker.nativeLinker();
    SymbolLookup library = linker.defaultLookup();
    try (Arena arena = Arena.ofConfined()) {
      MethodHandle open =
          linker.downcallHandle(
              library.findOrThrow("open"),
              FunctionDescriptor.of(
                  ValueLayout.JAVA_INT,
                  ValueLayout.ADDRESS,
                  ValueLayout.JAVA_INT,
                  ValueLayout.JAVA_INT),
              Linker.Option.firstVariadicArg(2));
      MethodHandle fallocate =
          linker.downcallHandle(
              library.findOrThrow("posix_fallocate"),
              FunctionDescriptor.of(
                  ValueLayout.JAVA_INT,
                  ValueLayout.JAVA_INT,
                  ValueLayout.JAVA_LONG,
                  ValueLayout.JAVA_LONG));
      MethodHandle close =
          linker.downcallHandle(
              library.findOrThrow("close"),
              FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));
      int descriptor =
          (int)
              open.invokeExact(
                  arena.allocateFrom(file.toString()), READ_WRITE_CREATE, OWNER_READ_WRITE);
      if (descriptor < 0) {
        return false;
      }
      int failure = (int) fallocate.invokeExact(descriptor, 0L, bytes);
      int closed = (int) close.invokeExact(descriptor);
      return failure == 0 && closed == 0;
    } catch (Throwable e) {
      LOG.warn("failed to reserve disk space: fallocate is unavailable", e);
      return false;
    }
  }
}
