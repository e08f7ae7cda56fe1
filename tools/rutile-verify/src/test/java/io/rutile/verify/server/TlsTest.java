package io.rutile.verify.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.JdkSslContext;
import io.rutile.base.tls.TlsFiles;
import io.rutile.cli.pdctl.PdCtlCommand;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.PermissionDeniedException;
import io.rutile.client.Rutile;
import io.rutile.pd.PdServerConfig;
import io.rutile.pd.config.PdFile;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.tls.TlsException;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Tests mutual TLS on every port of a store and PD. One CA signs all certificates, and only two
 * common names are allowed.
 */
class TlsTest {
  @TempDir Path directory;

  private Certificates certificates;
  private TlsFiles nodeFiles;
  private OneNode node;
  private TlsIdentity client;

  @BeforeEach
  void start() throws Exception {
    certificates = Certificates.create(directory.resolve("certificates"));
    nodeFiles = certificates.issue("node");
    client = TlsIdentity.load(certificates.issue("client"));
    String security =
        """
        %s = "%s"
        cert-path = "%s"
        key-path = "%s"
        cert-allowed-cn = ["node", "client"]
        """;
    Path pdFile =
        Files.writeString(
            directory.resolve("pd.toml"),
            "client-urls = \"https://127.0.0.1:0\"\npeer-urls = \"https://127.0.0.1:0\"\n[security]\n"
                + security.formatted(
                    "cacert-path", nodeFiles.ca(), nodeFiles.cert(), nodeFiles.key()));
    PdFile pd = PdFile.load(pdFile, Map.of("data-dir", directory.resolve("pd").toString()), "host");
    node =
        OneNode.start(
            PdServerConfig.of(pd),
            directory,
            Map.of(
                "security.ca-path", nodeFiles.ca().toString(),
                "security.cert-path", nodeFiles.cert().toString(),
                "security.key-path", nodeFiles.key().toString(),
                "security.cert-allowed-cn", "node,client"));
  }

  @AfterEach
  void stop() {
    node.close();
    client.close();
  }

  @Test
  void onlyAllowedNamesConnectAndCertificatesAreReloaded() throws Exception {
    assertThat(node.pd.clientUrl()).startsWith("https://");
    try (OneNode.Client kv = node.client(ChannelOptions.DEFAULT.withTls(client.clientContext()))) {
      kv.put("key".getBytes(UTF_8), "value".getBytes(UTF_8));
      assertThat(kv.get("key".getBytes(UTF_8)).orElseThrow()).asString().isEqualTo("value");

      assertThat(http(client, node.store.statusAddress(), "/status")).startsWith("HTTP/1.1 200");
      assertThat(http(client, pdAddress(), "/pd/api/v1/version")).startsWith("HTTP/1.1 200");
      assertThat(pdCtl("--cacert", "--cert", "--key")).isZero();
      assertThat(pdCtl("--cacert")).as("all three belong together").isEqualTo(2);
      checkToolsAuthenticate();
      checkApplicationsAuthenticate();
      checkUnknownNamesAndPlaintextAreRejected();
      checkErrorNamesAnInvalidFile();

      String before = serial(node.store.address());
      certificates.issueInto("node", "node");
      for (String address : new String[] {node.store.address(), node.store.statusAddress()}) {
        await().atMost(30, TimeUnit.SECONDS).until(() -> !serial(address).equals(before));
      }
      kv.put("key".getBytes(UTF_8), "later".getBytes(UTF_8));
      assertThat(kv.get("key".getBytes(UTF_8)).orElseThrow()).asString().isEqualTo("later");
    }
    assertThat(node.fatalErrors).isEmpty();
  }

  /** The exit code of {@code pd-ctl} when given these TLS flags. */
  private int pdCtl(String... options) {
    TlsFiles files = client.files();
    Map<String, Path> pathByFlag =
        Map.of("--cacert", files.ca(), "--cert", files.cert(), "--key", files.key());
    List<String> arguments = new ArrayList<>(List.of("-u", pdAddress(), "member"));
    for (String option : options) {
      arguments.addAll(List.of(option, String.valueOf(pathByFlag.get(option))));
    }
    return new CommandLine(new PdCtlCommand()).execute(arguments.toArray(String[]::new));
  }

  private void checkToolsAuthenticate() throws Exception {
    TlsFiles tool = certificates.issue("client");
    assertThat(
            Ctl.runOk(
                "--host",
                node.store.address(),
                "--ca-path",
                tool.ca().toString(),
                "--cert-path",
                tool.cert().toString(),
                "--key-path",
                tool.key().toString(),
                "store"))
        .startsWith("store id: ");
  }

  private void checkApplicationsAuthenticate() throws Exception {
    try (Rutile db = connect(client.files())) {
      assertThat(db.raw().get(Bytes.of("key"))).contains(Bytes.of("value"));
    }
    TlsFiles stranger = certificates.issue("stranger");
    assertThatThrownBy(() -> connect(stranger)).isInstanceOf(PermissionDeniedException.class);
  }

  private Rutile connect(TlsFiles files) {
    return Rutile.connect(
        node.pd.clientUrl(), ClientOptions.DEFAULT.withTls(files.ca(), files.cert(), files.key()));
  }

  private void checkUnknownNamesAndPlaintextAreRejected() throws Exception {
    try (TlsIdentity stranger = TlsIdentity.load(certificates.issue("stranger"));
        ChannelPool strangerChannels =
            new ChannelPool(ChannelOptions.DEFAULT.withTls(stranger.clientContext()));
        ChannelPool plain = new ChannelPool(ChannelOptions.DEFAULT)) {
      assertThat(status(strangerChannels)).isEqualTo(Status.Code.PERMISSION_DENIED);
      assertThat(status(plain)).isEqualTo(Status.Code.UNAVAILABLE);
      String status = node.store.statusAddress();
      assertThat(http(stranger, status, "/region/2")).startsWith("HTTP/1.1 403");
      assertThat(http(stranger, status, "/metrics")).as("open to all").startsWith("HTTP/1.1 200");
      assertThat(http(stranger, pdAddress(), "/pd/api/v1/version")).startsWith("HTTP/1.1 403");
    }
  }

  private void checkErrorNamesAnInvalidFile() throws Exception {
    Path broken = Files.writeString(directory.resolve("broken.pem"), "not a certificate");
    TlsFiles files =
        new TlsFiles(nodeFiles.ca(), broken, nodeFiles.key(), nodeFiles.allowedNames());
    assertThatThrownBy(() -> TlsIdentity.load(files))
        .isInstanceOf(TlsException.class)
        .hasMessageContaining(broken.toString());
  }

  /** Go's HTTP client, curl and Prometheus all offer HTTP/2. */
  @Test
  void anHttpClientThatOffersHttp2IsServed() throws Exception {
    try (HttpClient http = HttpClient.newBuilder().sslContext(client.httpClientContext()).build()) {
      for (String page :
          List.of(
              node.pd.clientUrl() + "/pd/api/v1/version",
              "https://" + node.store.statusAddress() + "/status")) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(page)).build();
        assertThat(http.version()).isEqualTo(HttpClient.Version.HTTP_2);
        assertThat(http.send(request, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
      }
    }
  }

  private Status.Code status(ChannelPool channels) {
    TikvGrpc.TikvBlockingStub stub =
        TikvGrpc.newBlockingStub(channels.channel(node.store.address()))
            .withDeadlineAfter(20, TimeUnit.SECONDS);
    try {
      stub.rawGet(RawGetRequest.getDefaultInstance());
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  private String pdAddress() {
    return node.pd.clientUrl().substring("https://".length());
  }

  /** The start of the response's status line. */
  private static String http(TlsIdentity identity, String address, String path) throws Exception {
    try (SSLSocket socket = connect(identity, address)) {
      String request = "GET " + path + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readNBytes(12), UTF_8);
    }
  }

  /** The serial number of the certificate that a server presents to a new connection. */
  private String serial(String address) {
    try (SSLSocket socket = connect(client, address)) {
      X509Certificate certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];

      return certificate.getSerialNumber().toString();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static SSLSocket connect(TlsIdentity identity, String address) throws IOException {
    int colon = address.lastIndexOf(':');
    SSLSocket socket =
        (SSLSocket)
            ((JdkSslContext) identity.clientContext())
                .context()
                .getSocketFactory()
                .createSocket(
                    address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }
}
