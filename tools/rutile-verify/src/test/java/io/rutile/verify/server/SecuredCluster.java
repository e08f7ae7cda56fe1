package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Channel;
import io.rutile.base.tls.TlsFiles;
import io.rutile.cli.pdctl.PdCtlCommand;
import io.rutile.cli.testing.OneNode;
import io.rutile.meta.MemberIds;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.pd.config.PdConfig;
import io.rutile.proto.accesspb.DescribeRequest;
import io.rutile.proto.accesspb.EnforcerGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.node.StoreNode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import picocli.CommandLine;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs servers with TLS in this JVM, and creates clients with any certificate name. Used by one
 * thread.
 */
final class SecuredCluster implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  final Certificates certificates;
  final Queue<String> fatal = new ConcurrentLinkedQueue<>();

  private final Path directory;
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final Map<String, Client> clients = new HashMap<>();

  /** The connections of one certificate name. */
  record Client(TlsIdentity identity, ChannelPool channels, HttpClient http) {
    Channel channel(String address) {
      return channels.channel(address);
    }

    /**
     * @param route {@code METHOD /path}
     */
    HttpResponse<String> send(String address, String route, String... headers) throws Exception {
      String[] parts = route.split(" ", 2);
      URI url = URI.create("https://" + ChannelPool.withoutScheme(address) + parts[1]);
      HttpRequest.Builder request =
          HttpRequest.newBuilder(url).method(parts[0], HttpRequest.BodyPublishers.noBody());
      if (headers.length > 0) {
        request.headers(headers);
      }
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  SecuredCluster(Path directory) throws Exception {
    this.directory = directory;
    this.certificates = Certificates.create(directory.resolve("certificates"));
  }

  <T extends AutoCloseable> T register(T resource) {
    resources.add(resource);
    return resource;
  }

  Client as(String name) throws Exception {
    if (!clients.containsKey(name)) {
      TlsIdentity identity = register(TlsIdentity.load(certificates.issue(name)));
      HttpClient http = HttpClient.newBuilder().sslContext(identity.httpClientContext()).build();
      register(http::shutdownNow);
      clients.put(
          name, new Client(identity, register(new ChannelPool(ChannelOptions.of(identity))), http));
    }
    return clients.get(name);
  }

  /** The configuration of a PD member with the certificate name "pd". */
  PdServerConfig member(String name, String clientUrl, String peerUrl, List<String> initialMembers)
      throws Exception {
    return new PdServerConfig(
        name,
        directory.resolve(name),
        clientUrl,
        "",
        peerUrl,
        "",
        initialMembers,
        MemberIds.DEFAULT_TOKEN,
        List.of(),
        true,
        false,
        Optional.of(as("pd").identity.files()),
        0,
        PdConfig.DEFAULT);
  }

  /** Starts a store with the certificate name "tikv". */
  StoreNode startStore(String name, PdServer pd, Map<String, String> settings) throws Exception {
    TlsFiles files = as("tikv").identity.files();
    Map<String, String> items = new HashMap<>(settings);
    items.put("security.ca-path", files.ca().toString());
    items.put("security.cert-path", files.cert().toString());
    items.put("security.key-path", files.key().toString());
    return register(
        StoreNode.start(
            OneNode.storeConfig(pd, directory.resolve(name), items),
            (reason, cause) -> fatal.add(reason + ": " + cause)));
  }

  /** Runs {@code pd-ctl access} as "root", and returns its output, including errors. */
  String access(PdServer pd, String command) throws Exception {
    TlsFiles files = as("root").identity.files();
    List<String> arguments = new ArrayList<>(List.of("-u", pd.clientUrl()));
    arguments.addAll(List.of("--cacert=" + files.ca(), "--cert=" + files.cert()));
    arguments.addAll(List.of("--key=" + files.key(), "access"));
    arguments.addAll(List.of(command.split(" ")));
    StringWriter printed = new StringWriter();
    PrintWriter out = new PrintWriter(printed, true);
    new CommandLine(new PdCtlCommand())
        .setUnmatchedOptionsArePositionalParams(true)
        .setOut(out)
        .setErr(out)
        .execute(arguments.toArray(String[]::new));
    return printed.toString();
  }

  void changePolicy(PdServer pd, String... commands) throws Exception {
    for (String command : commands) {
      assertThat(access(pd, command)).as(command).startsWith("Success!");
    }
  }

  /** Waits until these servers enforce the latest policy. */
  void awaitPolicy(PdServer pd, String... addresses) throws Exception {
    String policy = as("root").send(pd.clientUrl(), "GET /pd/api/v1/access").body();
    long version = JsonMapper.shared().readTree(policy).get("version").asLong();
    for (String address : addresses) {
      var server = EnforcerGrpc.newBlockingStub(as("root").channel(address)).withWaitForReady();
      await()
          .atMost(TIMEOUT)
          .until(() ->
              server.describe(DescribeRequest.getDefaultInstance()).getPolicyVersion() == version);
    }
  }

  @Override
  public void close() {
    for (AutoCloseable resource : resources.reversed()) {
      try {
        resource.close();
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
