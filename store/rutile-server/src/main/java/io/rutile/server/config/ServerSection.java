package io.rutile.server.config;

import io.rutile.base.config.ConfigException;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The {@code [server]} settings for addresses, labels, request handling and shutdown. */
@Section("server")
public record ServerSection(
    @Setting(
            about = "Address to listen on for clients and other stores.",
            byDefault = "127.0.0.1:20160")
        String addr,
    @Setting(about = "Address advertised to clients and other stores; defaults to addr.")
        String advertiseAddr,
    @Setting(
            about =
                "Address of the HTTP status server for metrics, configuration and profiles; empty"
                    + " disables it.",
            byDefault = "127.0.0.1:20180")
        String statusAddr,
    @Setting(about = "Status address advertised through PD; defaults to status-addr.")
        String advertiseStatusAddr,
    @Setting(
            key = "grpc-concurrency",
            about = "Number of network I/O threads for gRPC and HTTP.",
            byDefault = "2",
            derived = true,
            min = "1",
            max = "256")
        int transportThreads,
    @Setting(
            about =
                "Coprocessor requests that take longer than this go to the slow log; 0 disables"
                    + " this.",
            byDefault = "1s",
            online = true)
        Duration endPointSlowLogThreshold,
    @Setting(
            about = "Time allowed at shutdown for transferring leaders to other stores.",
            byDefault = "20s",
            online = true)
        Duration gracefulShutdownTimeout,
    @Setting(
            about = "Whether the metrics page omits series that have no samples yet.",
            byDefault = "false",
            online = true)
        boolean simplifyMetrics,
    @Setting(
            key = "enable-direct-frames",
            about =
                "Whether small BatchCommands and Raft messages bypass gRPC's own HTTP/2 framing.",
            byDefault = "true")
        boolean directFrames,
    @Setting(
            key = "enable-inline-execution",
            about = "Whether short requests that hit the caches run on the network I/O threads.",
            byDefault = "true")
        boolean inlineExecution,
    @Setting(
            key = "enable-context-cache",
            about = "Has no effect: request contexts are not cached.",
            obsolete = true,
            byDefault = "true")
        boolean unusedContextCache,
    @Setting(
            about =
                "Labels that describe this store's location for PD's replica placement, such as"
                    + " zone, rack and host.")
        Map<String, String> labels) {
  private static final Pattern LABEL_KEY = Pattern.compile("\\$?[A-Za-z0-9]([-A-Za-z0-9_./]*\\w)?");
  private static final Pattern LABEL_VALUE = Pattern.compile("[-A-Za-z0-9_./]*");

  public ServerSection {
    Addresses.check("server.addr", addr);
    for (Map.Entry<String, String> address :
        List.of(
            Map.entry("server.advertise-addr", advertiseAddr),
            Map.entry("server.status-addr", statusAddr),
            Map.entry("server.advertise-status-addr", advertiseStatusAddr))) {
      if (!address.getValue().isEmpty()) {
        Addresses.check(address.getKey(), address.getValue());
      }
    }
    labels.forEach((key, value) -> {
      if (!LABEL_KEY.matcher(key).matches() || !LABEL_VALUE.matcher(value).matches()) {
        throw new IllegalArgumentException(
            "label "
                + key
                + " = \""
                + value
                + "\": only letters, digits and - _ . / are allowed, and the key must not start or"
                + " end with punctuation");
      }
    });
  }

  /**
   * Rejects advertised addresses that other nodes cannot use. A wildcard status address is allowed,
   * since it is advertised with the store's host.
   */
  void requireReachable(boolean tls) {
    String advertised = advertiseAddr.isEmpty() ? addr : advertiseAddr;
    if (tls && advertised.contains("_")) {
      throw new ConfigException(
          "cannot advertise \""
              + advertised
              + "\" with TLS: certificates cannot name a host with an underscore;"
              + " set server.advertise-addr to another name");
    }
    if (advertiseAddr.isEmpty()) {
      Addresses.requireReachable("server.addr", addr, "server.advertise-addr");
    } else {
      Addresses.requireReachable("server.advertise-addr", advertiseAddr, "it");
    }
    if (!advertiseStatusAddr.isEmpty()) {
      Addresses.requireReachable("server.advertise-status-addr", advertiseStatusAddr, "it");
    }
  }
}
