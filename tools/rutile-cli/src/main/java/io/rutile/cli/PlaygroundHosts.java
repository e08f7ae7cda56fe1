package io.rutile.cli;

import io.rutile.base.config.WildcardHost;
import org.jspecify.annotations.Nullable;

/**
 * The host addresses of a playground.
 *
 * @param listen the host that all servers listen on
 * @param advertise the host advertised to clients
 * @param local the host that the servers use to reach each other
 */
record PlaygroundHosts(String listen, String advertise, String local) {
  private static final String LOOPBACK = "127.0.0.1";

  /**
   * Derives the hosts from the flags. A playground that listens on a wildcard address, as in a
   * container, advertises loopback by default. That also works for clients on the machine that
   * publishes the container's ports.
   */
  static PlaygroundHosts of(String listen, @Nullable String advertise) {
    String local = WildcardHost.isWildcard(listen) ? LOOPBACK : listen;
    return new PlaygroundHosts(listen, advertise == null ? local : advertise, local);
  }
}
