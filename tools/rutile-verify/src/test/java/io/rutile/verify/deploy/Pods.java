package io.rutile.verify.deploy;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Runs an unpacked image without a container engine. Each pod has its own namespaces, the image's
 * user and environment, a read-only root and a memory limit. As in Kubernetes, it gets a new IP
 * address at every start, and others find it through DNS. The network is private, so the servers
 * use their standard ports. Needs root. Thread-safe.
 */
final class Pods implements AutoCloseable {
  static final String GATEWAY = "10.0.0.1";
  static final long MEMORY_LIMIT = 1L << 30;

  private final Image image;
  private final Path directory;
  private final Process network;
  private final List<Process> processes = new CopyOnWriteArrayList<>();
  private final AtomicInteger lastAddress = new AtomicInteger(1);

  /**
   * @param directory the directory for volumes and logs
   */
  Pods(Image image, Path directory) throws IOException {
    this.image = image;
    this.directory = directory;
    for (String script :
        List.of("network", "container", "control-plane", "operator-pd", "operator-tikv")) {
      try (InputStream in = requireNonNull(Pods.class.getResourceAsStream(script + ".sh"))) {
        Files.copy(in, volume("scripts").resolve(script + ".sh"));
      }
    }
    Files.writeString(
        image.root().resolve("etc/resolv.conf"),
        "nameserver "
            + GATEWAY
            + "\nsearch test.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n");
    Path log = directory.resolve("network.log");
    network = Programs.start(log, "unshare", "--net", "sh", script("network"), volume("hosts"));
    processes.add(network);
    await().until(() -> Files.readString(log), text -> text.contains("started"));
  }

  Path script(String name) throws IOException {
    return volume("scripts").resolve(name + ".sh");
  }

  /** A directory that outlives the pods that mount it. Any user can write to it. */
  Path volume(String name) throws IOException {
    Path volume = Files.createDirectories(directory.resolve(name));
    return Files.setPosixFilePermissions(volume, PosixFilePermissions.fromString("rwxrwxrwx"));
  }

  String writable(String volume, String target) throws IOException {
    return "rw:" + volume(volume) + ":" + target;
  }

  String readOnly(String volume, String target) throws IOException {
    return "ro:" + volume(volume) + ":" + target;
  }

  /** Points a DNS name at addresses, as a Service does. */
  void setDnsRecord(String name, String... addresses) throws IOException {
    Files.write(
        volume("hosts").resolve(name),
        Stream.of(addresses).map(address -> address + " " + name).toList());
  }

  /** Serves the files of a volume over HTTP under a DNS name. */
  Process serve(String volume, String name, int port) throws IOException {
    setDnsRecord(name, GATEWAY);
    Path server = Path.of(System.getProperty("java.home"), "bin/jwebserver");
    return launch(
        directory.resolve(name + ".log"),
        onNetwork(server, "-b", GATEWAY, "-p", port, "-d", volume(volume)));
  }

  /** Returns the command line that runs a host program on the pods' network. */
  List<Object> onNetwork(Object... command) {
    return Stream.concat(Stream.of("nsenter", "-t", network.pid(), "-n"), Stream.of(command))
        .toList();
  }

  String newAddress() {
    return "10.0.0." + lastAddress.incrementAndGet();
  }

  /**
   * @param name the pod's DNS name; its first label is the host name
   * @param mounts mounts created by {@link #writable} and {@link #readOnly}
   * @param command may begin with {@code NAME=VALUE} variables
   */
  Pod start(String name, long memoryBytes, List<String> mounts, List<String> command)
      throws IOException {
    String address = newAddress();
    setDnsRecord(name, address);
    return startAt(address, name, memoryBytes, mounts, command);
  }

  /** As {@link #start}, but without a DNS record. */
  Pod startAt(
      String address, String name, long memoryBytes, List<String> mounts, List<String> command)
      throws IOException {
    Path limit = Files.writeString(directory.resolve(address + ".limit"), memoryBytes + "\n");
    Path log = directory.resolve(name + "-" + address + ".log");
    String host = name.split("\\.", -1)[0];
    Process process =
        launch(
            log,
            List.of("unshare", "--net", "--mount", "--uts", "sh", script("container")),
            List.of(
                image.root(),
                network.pid(),
                address,
                host,
                image.config().get("User").asString(),
                limit),
            mounts,
            List.of("--", Programs.QUICK_START, "POD_NAME=" + host),
            image.config().get("Env").valueStream().map(JsonNode::asString).toList(),
            command);
    return new Pod(process, address, log);
  }

  /** Starts a process that {@link #close} kills. */
  Process launch(Path log, List<?>... words) throws IOException {
    Process process =
        Programs.startPiped(log, List.of(words).stream().flatMap(List::stream).toArray());
    processes.add(process);
    return process;
  }

  @Override
  public void close() {
    processes.reversed().forEach(Programs::kill);
  }
}
