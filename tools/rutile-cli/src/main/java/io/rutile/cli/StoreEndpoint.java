package io.rutile.cli;

import io.rutile.server.node.StoreNode;
import java.util.Optional;

/**
 * The addresses of a playground store.
 *
 * @param pid the ID of the process that runs it
 */
record StoreEndpoint(long storeId, String address, String statusAddress, long pid) {
  private static final String LINE_PREFIX = "store serves: ";

  static StoreEndpoint of(StoreNode node) {
    return new StoreEndpoint(
        node.storeId(), node.address(), node.statusAddress(), ProcessHandle.current().pid());
  }

  /** Formats the line that a store process prints for the playground, among its other output. */
  String toLine() {
    return LINE_PREFIX + storeId + " " + address + " " + statusAddress + " " + pid;
  }

  static Optional<StoreEndpoint> parse(String line) {
    if (!line.startsWith(LINE_PREFIX)) {
      return Optional.empty();
    }
    String[] parts = line.substring(LINE_PREFIX.length()).split(" ");
    return Optional.of(
        new StoreEndpoint(Long.parseLong(parts[0]), parts[1], parts[2], Long.parseLong(parts[3])));
  }
}
