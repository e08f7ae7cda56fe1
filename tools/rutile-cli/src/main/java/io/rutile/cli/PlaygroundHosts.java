package io.rutile.cli;

import io.rutile.base.config.WildcardHost;
import org.jspecify.annotations.Nullable;

/**
 * Where a playground listens and how it is reached.
 *
 * @param listen the host that all its servers listen on
 * @param advertise the host that clients are told
 * @param local the host by which its parts reach each other
 */
record PlaygroundHosts(String listen, String advertise, String local) {
  private static final String LOOPBACK = "127.0.0.1";

  /**
   * One that listens on every address, as in a container, is reached by this machine unless the
   * caller knows better: clients on the machine that publishes the container's ports do so too.
   */
  static PlaygroundHosts of(String listen, @Nullable String advertise) {
    String local = WildcardHost.is(listen) ? LOOPBACK : listen;
    return new PlaygroundHosts(listen, advertise == null ? local : advertise, local);
  }
}
