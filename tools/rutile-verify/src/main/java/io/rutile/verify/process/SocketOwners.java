package io.rutile.verify.process;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Finds out which server opened a loopback connection, from Linux's {@code /proc}. A scan takes
 * tens of milliseconds of CPU, so it serves all connections that were open when it began.
 * Thread-safe.
 */
public final class SocketOwners implements ChaosProxy.Owners {
  private static final int LOCAL_ADDRESS = 1;
  private static final int REMOTE_ADDRESS = 2;
  private static final int INODE = 9;

  private record Ports(int from, int to) {}

  private final Supplier<? extends List<? extends ServerProcess>> servers;
  private Map<Ports, String> owners = Map.of();
  private long scannedNanos = System.nanoTime();

  public SocketOwners(Supplier<? extends List<? extends ServerProcess>> servers) {
    this.servers = servers;
  }

  /** Returns "client" if no server has the connection. */
  @Override
  public synchronized String ownerOf(Socket accepted, long acceptedNanos) {
    if (acceptedNanos - scannedNanos >= 0) {
      scannedNanos = System.nanoTime();
      owners = scan();
    }
    return owners.getOrDefault(new Ports(accepted.getPort(), accepted.getLocalPort()), "client");
  }

  private Map<Ports, String> scan() {
    Map<String, String> openFiles = new HashMap<>();
    for (ServerProcess server : servers.get()) {
      server.pid().ifPresent(pid -> addOpenFiles(pid, server.name, openFiles));
    }
    Map<Ports, String> found = new HashMap<>();
    for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
      for (String line : lines(table)) {
        String[] fields = line.trim().split("\\s+", -1);
        String owner = openFiles.get("socket:[" + fields[INODE] + "]");
        if (owner != null) {
          found.put(new Ports(port(fields[LOCAL_ADDRESS]), port(fields[REMOTE_ADDRESS])), owner);
        }
      }
    }
    return found;
  }

  private static void addOpenFiles(long pid, String owner, Map<String, String> openFiles) {
    try (DirectoryStream<Path> descriptors =
        Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"))) {
      descriptors.forEach(descriptor -> openFiles.put(target(descriptor), owner));
    } catch (IOException | DirectoryIteratorException e) {
      // The process has exited.
    }
  }

  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException e) {
      return ""; // The descriptor was closed concurrently.
    }
  }

  private static List<String> lines(String table) {
    try {
      return Files.readAllLines(Path.of(table));
    } catch (IOException e) {
      return List.of(); // This system lacks /proc, or IPv6.
    }
  }

  private static int port(String address) {
    return Integer.parseInt(address.substring(address.indexOf(':') + 1), 16);
  }
}
