package io.rutile.server.config;

import io.rutile.base.config.ConfigException;
import io.rutile.base.config.WildcardHost;

/** Validates {@code host:port} addresses in the configuration. */
final class Addresses {
  private Addresses() {}

  static void check(String key, String address) {
    int colon = address.lastIndexOf(':');
    if (colon > 0 && !address.contains("/")) {
      try {
        int port = Integer.parseInt(address.substring(colon + 1));
        if (port >= 0 && port <= 65_535) {
          return;
        }
      } catch (NumberFormatException e) {
        // Rejected below, like any other malformed address.
      }
    }
    throw new IllegalArgumentException(
        key + " = \"" + address + "\": expected host:port, for example \"127.0.0.1:20160\"");
  }

  /**
   * Rejects a wildcard address, which cannot be advertised.
   *
   * @param settingToChange the setting that the error message tells the administrator to change
   */
  static void requireReachable(String key, String address, String settingToChange) {
    if (WildcardHost.isWildcard(address.substring(0, address.lastIndexOf(':')))) {
      throw new ConfigException(
          key
              + " = \""
              + address
              + "\": a wildcard address cannot be advertised; set "
              + settingToChange
              + " to an address of this machine that other nodes can reach");
    }
  }
}
