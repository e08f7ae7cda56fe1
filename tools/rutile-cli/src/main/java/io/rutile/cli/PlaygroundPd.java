package io.rutile.cli;

import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts the PD members of a playground. */
final class PlaygroundPd {
  private PlaygroundPd() {}

  /** Starts the members and waits until they have a leader and all are discoverable. */
  static List<PdServer> start(
      ForegroundProcess process,
      Path directory,
      PlaygroundHosts hosts,
      int firstPort,
      int members) {
    String host = hosts.listen();
    if (members == 1) {
      return List.of(
          process.register(
              PdServer.start(
                  PdServerConfig.single("pd", directory, host, firstPort)
                      .withAdvertisedClientUrl(url(hosts.advertise(), firstPort)))));
    }
    List<String> initialCluster = new ArrayList<>();
    for (int i = 0; i < members; i++) {
      initialCluster.add(name(i) + "=" + url(hosts.local(), firstPort + 2 * i + 1));
    }
    List<PdServer> started = new ArrayList<>();
    for (int i = 0; i < members; i++) {
      started.add(
          process.register(
              PdServer.start(
                  PdServerConfig.initialMember(
                          name(i),
                          directory.resolveSibling(name(i)),
                          url(host, firstPort + 2 * i),
                          url(hosts.local(), firstPort + 2 * i + 1),
                          initialCluster)
                      .withAdvertisedClientUrl(url(hosts.advertise(), firstPort + 2 * i)))));
    }
    PdServer.awaitGroup(started);
    return started;
  }

  private static String name(int index) {
    return "pd-" + (index + 1);
  }

  private static String url(String host, int port) {
    return "http://" + host + ":" + port;
  }
}
