package io.rutile.verify.process;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Finds out which process holds the local end of a TCP connection, from Linux's {@code /proc}.
 * Stateless.
 */
public final class SocketOwners {
  private static final int LOCAL_ADDRESS = 1;
  private static final int INODE = 9;

  private SocketOwners() {}

  /**
   * Returns the name of the process that has a connection from {@code port}, or "client" if none of
   * them does.
   */
  public static String ownerOf(int port, Map<String, Long> pids) {
    try {
      for (String inode : inodes(port)) {
        for (Map.Entry<String, Long> process : pids.entrySet()) {
          if (ownsSocket(process.getValue(), "socket:[" + inode + "]")) {
            return process.getKey();
          }
        }
      }
    } catch (IOException e) {
      // Without /proc, every connection counts as a client's.
    }
    return "client";
  }

  private static List<String> inodes(int port) throws IOException {
    String suffix = String.format(Locale.ROOT, ":%04X", port);
    List<String> found = new java.util.ArrayList<>();
    for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
      for (String line : Files.readAllLines(Path.of(table))) {
        if (!line.contains(suffix)) {
          continue;
        }
        String[] fields = line.trim().split("\\s+");
        if (fields.length > INODE && fields[LOCAL_ADDRESS].endsWith(suffix)) {
          found.add(fields[INODE]);
        }
      }
    }
    return found;
  }

  private static boolean ownsSocket(long pid, String socket) {
    try (DirectoryStream<Path> descriptors =
        Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
      for (Path descriptor : descriptors) {
        if (Files.isSymbolicLink(descriptor) && target(descriptor).equals(socket)) {
          return true;
        }
      }
      return false;
    } catch (IOException | DirectoryIteratorException e) {
      return false; // The process has exited.
    }
  }

  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException e) {
      return ""; // The descriptor was closed concurrently.
    }
  }
}
