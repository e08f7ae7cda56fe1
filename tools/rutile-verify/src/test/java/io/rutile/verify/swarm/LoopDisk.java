package io.rutile.verify.swarm;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An ext4 file system on a loop device, which can lose power, hang and fill up. Needs root.
 * Thread-safe.
 */
final class LoopDisk implements AutoCloseable {
  private static final long EXT4_IOC_SHUTDOWN = 0x8004587dL;
  private static final int EXT4_GOING_FLAGS_NOLOGFLUSH = 2;

  private final Path mountPoint;
  private final Path image;
  private boolean mounted;
  private boolean frozen;
  private boolean released;

  LoopDisk(Path mountPoint) throws IOException {
    this.mountPoint = Files.createDirectories(mountPoint);
    this.image = Path.of(mountPoint + ".img");
    run("truncate", "-s", "8G", image);
    run(
        "mkfs.ext4",
        "-q",
        "-m",
        "0",
        "-N",
        "20000",
        "-J",
        "size=16",
        "-E",
        "lazy_itable_init=1,lazy_journal_init=1",
        image);
    mount();
  }

  /** The reason why loop disks are unavailable on this machine, if they are. */
  static Optional<String> unavailableReason(Path scratch) {
    try (LoopDisk disk = new LoopDisk(scratch)) {
      Path unsynced = Files.writeString(scratch.resolve("unsynced"), "lost");
      disk.cutPower();
      return unsynced.toFile().length() == 0
          ? Optional.empty()
          : Optional.of("an unsynced write survives a power cut");
    } catch (IOException e) {
      return Optional.of(e.getMessage());
    }
  }

  private void mount() throws IOException {
    run("mount", "-o", "loop,noinit_itable", image, mountPoint);
    mounted = true;
  }

  /**
   * Returns the mount point after checking that the loop disk is mounted, so that no operation hits
   * the machine's own disk.
   */
  private Path checkedMountPoint() throws IOException {
    if (!mounted
        || Files.getAttribute(mountPoint, "unix:dev")
            .equals(Files.getAttribute(mountPoint.getParent(), "unix:dev"))) {
      throw new IOException(mountPoint + " is not mounted");
    }
    return mountPoint;
  }

  /**
   * Drops all data that was not synced. The server must already be dead; its writes are still in
   * the page cache.
   */
  synchronized void cutPower() throws IOException {
    shutDown(checkedMountPoint());
    unmount();
    // Another mount namespace may keep the dead file system alive, and mounting the same image file
    // would attach to it again.
    Path copy = Path.of(image + ".new");
    run("cp", "--sparse=always", image, copy);
    Files.move(copy, image, StandardCopyOption.REPLACE_EXISTING);
    mount();
  }

  @SuppressWarnings("restricted")
  private static void shutDown(Path directory) throws IOException {
    Linker linker = Linker.nativeLinker();
    SymbolLookup libc = linker.defaultLookup();
    ValueLayout integer = ValueLayout.JAVA_INT;
    Linker.Option variadic = Linker.Option.firstVariadicArg(2);
    MethodHandle open =
        linker.downcallHandle(
            libc.findOrThrow("open"),
            FunctionDescriptor.of(integer, ValueLayout.ADDRESS, integer),
            variadic);
    MethodHandle ioctl =
        linker.downcallHandle(
            libc.findOrThrow("ioctl"),
            FunctionDescriptor.of(integer, integer, ValueLayout.JAVA_LONG, ValueLayout.ADDRESS),
            variadic);
    MethodHandle close =
        linker.downcallHandle(libc.findOrThrow("close"), FunctionDescriptor.ofVoid(integer));
    int result;
    try (Arena arena = Arena.ofConfined()) {
      int descriptor = (int) open.invokeExact(arena.allocateFrom(directory.toString()), 0);
      result =
          (int)
              ioctl.invokeExact(
                  descriptor,
                  EXT4_IOC_SHUTDOWN,
                  arena.allocateFrom(ValueLayout.JAVA_INT, EXT4_GOING_FLAGS_NOLOGFLUSH));
      close.invokeExact(descriptor);
    } catch (Throwable e) {
      throw new IOException(e);
    }
    if (result != 0) {
      throw new IOException("failed to shut down the file system at " + directory);
    }
  }

  /**
   * Freezes or thaws the disk. Writes to a frozen disk hang, and not even SIGKILL ends the writer.
   */
  synchronized void setFrozen(boolean freeze) throws IOException {
    if (frozen != freeze && !released) {
      run("fsfreeze", freeze ? "-f" : "-u", checkedMountPoint());
      frozen = freeze;
    }
  }

  /** Thaws the disk permanently, so that its server can be killed. */
  synchronized void release() throws IOException {
    setFrozen(false);
    released = true;
  }

  synchronized void fill() throws IOException {
    try {
      run("fallocate", "-l", "8G", checkedMountPoint().resolve("ballast"));
    } catch (IOException e) {
      // ext4 keeps the blocks that it allocated before it ran out.
      if (!e.getMessage().contains("No space left")) {
        throw e;
      }
    }
  }

  synchronized void makeRoom() throws IOException {
    Files.delete(mountPoint.resolve("ballast"));
  }

  private void unmount() throws IOException {
    run("umount", mountPoint);
    mounted = false;
  }

  /** Releases the loop device, and keeps the image. */
  @Override
  public synchronized void close() throws IOException {
    if (mounted) {
      setFrozen(false);
      unmount();
    }
  }

  private static void run(Object... words) throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(Stream.of(words).map(String::valueOf).toList())
            .redirectErrorStream(true);
    command.environment().put("LC_ALL", "C");
    Process process = command.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(command.command() + " failed: " + output.strip());
    }
  }
}
