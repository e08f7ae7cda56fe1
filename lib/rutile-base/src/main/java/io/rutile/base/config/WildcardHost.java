package io.rutile.base.config;

import java.net.InetAddress;

/**
 * Detects wildcard hosts such as {@code 0.0.0.0} and {@code [::]}, which a server can listen on but
 * must not advertise.
 */
public final class WildcardHost {
  private WildcardHost() {}

  /**
   * @param host a name or an IP address; brackets around an IPv6 address are optional
   */
  public static boolean isWildcard(String host) {
    String literal =
        host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
    try {
      return InetAddress.ofLiteral(literal).isAnyLocalAddress();
    } catch (IllegalArgumentException e) {
      return false; // a host name
    }
  }
}
