package io.rutile.server.config;

import io.rutile.base.config.ConfigException;
import io.rutile.base.config.WildcardHost;

/** Checks of {@code host:port}. */
final class Addresses {
  private Addresses() {}

  static void check(String item, String address) {
    int colon = address.lastIndexOf(':');
    if (colon > 0 && !address.contains("/")) {
      try {
        int port = Integer.parseInt(address.substring(colon + 1));
        if (port >= 0 && port <= 65_535) {
          return;
        }
      } catch (NumberFormatException e) {
        // Refused below, as every other address that is none.
      }
    }
    throw new IllegalArgumentException(
        item + " = \"" + address + "\": expected host:port, for example \"127.0.0.1:20160\"");
  }

  /**
   * Refuses an address that others cannot be told.
   *
   * @param remedy the item that is to be set to one that they can
   */
  static void requireReachable(String item, String address, String remedy) {
    if (WildcardHost.is(address.substring(0, address.lastIndexOf(':')))) {
      throw new ConfigException(
          item
              + " = \""
              + address
              + "\": a wildcard address cannot be advertised; set "
              + remedy
              + " to an address of this machine that other nodes can reach");
    }
  }
}
