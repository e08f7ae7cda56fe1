package io.rutile.base.config;

import java.net.InetAddress;

/**
 * Hosts such as {@code 0.0.0.0} and {@code [::]}, which stand for every address of this machine: a
 * server can listen on them, but others cannot be told to connect to them.
 */
public final class WildcardHost {
  private WildcardHost() {}

  /**
   * @param host a name or an address, that of IPv6 with or without brackets
   */
  public static boolean is(String host) {
    String literal =
        host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
    try {
      return InetAddress.ofLiteral(literal).isAnyLocalAddress();
    } catch (IllegalArgumentException e) {
      return false; // a name
    }
  }
}
