package io.rutile.server.node;

import io.rutile.base.config.WildcardHost;

/**
 * An address to listen on.
 *
 * @param host the host, without IPv6 brackets
 * @param port 0 picks a free one
 * @param advertised the advertised {@code host:port}, where port 0 means the bound port; empty to
 *     advertise the listen address
 */
record Endpoint(String host, int port, String advertised) {
  /** Parses an already validated {@code host:port}. */
  static Endpoint of(String address, String advertised) {
    int colon = address.lastIndexOf(':');
    String host = address.substring(0, colon);
    boolean bracketed = host.startsWith("[") && host.endsWith("]");
    return new Endpoint(
        bracketed ? host.substring(1, host.length() - 1) : host,
        Integer.parseInt(address.substring(colon + 1)),
        advertised);
  }

  String advertisedAddress(int actualPort) {
    if (!advertised.isEmpty()) {
      return advertised.endsWith(":0") ? withPort(advertised, actualPort) : advertised;
    }
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + actualPort;
  }

  /**
   * Like {@link #advertisedAddress}, but with the host of {@code other} when listening on a
   * wildcard address.
   */
  String advertisedAddressOrHostOf(String other, int actualPort) {
    return advertised.isEmpty() && WildcardHost.isWildcard(host)
        ? withPort(other, actualPort)
        : advertisedAddress(actualPort);
  }

  private static String withPort(String address, int port) {
    return address.substring(0, address.lastIndexOf(':') + 1) + port;
  }
}
