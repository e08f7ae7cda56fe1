package io.rutile.rpc.tls;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.rutile.base.tls.AllowedNames;
import io.rutile.base.tls.TlsFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys and certificates among the resources were written by OpenSSL 3. */
class TlsIdentityTest {
  private static final long NEVER_MILLIS = 3_600_000;

  @TempDir private Path directory;
  private TlsFiles files;

  @BeforeEach
  void writeValidFiles() throws IOException {
    Path ca = Files.writeString(directory.resolve("ca"), pem("ca.crt"));
    files = new TlsFiles(ca, directory.resolve("cert"), directory.resolve("key"), AllowedNames.ANY);
    write(pem("p256.crt"), pem("p256-sec1.key"));
  }

  @ParameterizedTest
  @CsvSource({
    "rsa, pkcs1",
    "rsa, pkcs8",
    "p256, sec1",
    "p256, sec1-params",
    "p256, pkcs8",
    "p384, sec1",
    "ed25519, pkcs8"
  })
  void everyKeyFormatCompletesAMutualHandshake(String name, String format) throws IOException {
    write(pem(name + ".crt"), pem(name + "-" + format + ".key"));
    assertThat(handshake()).isEqualTo("CN=" + name);
  }

  @Test
  void filesAreReadAsEditorsAndToolsSaveThem() throws IOException {
    String cert = pem("p256.crt");
    String key = pem("p256-sec1.key");
    String both = key + cert + pem("ca.crt");
    for (String text :
        List.of(
            both,
            cert + key,
            both.replace("\n", "\r\n"),
            "\uFEFF" + cert + "\uFEFF" + key,
            cert.strip() + key.strip(),
            both.indent(4),
            "# für den Test\n# -----BEGIN CERTIFICATE-----\n" + both,
            "Bag Attributes\n    localKeyID: 01\n" + cert + "Key Attributes: <None>\n" + key)) {
      write(text, text);
      assertThat(handshake()).isEqualTo("CN=p256");
    }
    Files.writeString(files.key(), key, UTF_16);
    Files.write(files.cert(), der(cert));
    assertThat(handshake()).isEqualTo("CN=p256");
  }

  @ParameterizedTest
  @CsvSource({
    "p256.crt, ca-sec1.key, does not match",
    "p256.crt, p384-sec1.key, does not match",
    "p384.crt, p256-sec1.key, does not match",
    "p384.crt, p256-pkcs8.key, does not match",
    "p256.crt, rsa-pkcs1.key, does not match",
    "rsa.crt, p256-sec1.key, does not match",
    "rsa.crt, ed25519-pkcs8.key, does not match",
    "ed25519.crt, p256-pkcs8.key, does not match",
    "p256.crt, encrypted-pkcs8.key, is encrypted",
    "p256.crt, encrypted-sec1.key, is encrypted",
    "p256.crt, p256.crt, 'contains no private key, only CERTIFICATE'"
  })
  void aWrongKeyIsRefusedWithTheReason(String cert, String key, String reason) throws IOException {
    write(pem(cert), pem(key));
    assertRefused(files.key(), reason);
  }

  @Test
  void malformedFilesAreNamedWithoutQuotingThem() throws IOException {
    String cert = pem("p256.crt");
    String key = pem("p256-sec1.key");
    write(key, cert);
    assertRefused(files.cert(), "contains no certificate, only EC PRIVATE KEY");
    write(pem("ca.crt") + cert, key);
    assertRefused(files.key(), "matches certificate 2");
    write(cert, key.substring(0, 100));
    assertRefused(files.key(), "is truncated");
    write(cert, key.replaceFirst("\nM", "\n?"));
    assertRefused(files.key(), "is corrupt");
    write(cert, key.replaceFirst("\nM", "\nA"));
    assertRefused(files.key(), "is corrupt");
    Files.write(files.key(), der(key));
    assertRefused(files.key(), "is binary (DER");
    Files.delete(files.key());
    assertRefused(files.key(), "does not exist");
    write(cert, key);
    Files.writeString(files.ca(), "");
    assertRefused(files.ca(), "is empty");
  }

  @Test
  void aReloadKeepsTheOldPairUntilAllFilesAreUsable() throws Exception {
    AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
    TlsReload reload = new TlsReload(files, keys, AdvancedTlsX509TrustManager.newBuilder().build());
    reload.load();
    Files.writeString(files.cert(), pem("rsa.crt"));
    reload.run(() -> {});
    assertThat(subject(keys)).isEqualTo("CN=p256");
    Files.writeString(files.key(), pem("rsa-pkcs1.key"));
    Files.writeString(files.ca(), "");
    reload.run(() -> {});
    assertThat(subject(keys)).isEqualTo("CN=p256");
    Files.writeString(files.ca(), pem("ca.crt"));
    reload.run(() -> {});
    assertThat(subject(keys)).isEqualTo("CN=rsa");
  }

  @Test
  @Timeout(60)
  void aClientThatKeepsReconnectingShowsItsNewCertificate() throws IOException {
    try (TlsIdentity server = TlsIdentity.load(files, NEVER_MILLIS);
        TlsIdentity client = TlsIdentity.load(files, 10)) {
      String seen = handshake(client.clientContext(), server);
      write(pem("ed25519.crt"), pem("ed25519-pkcs8.key"));
      while (seen.equals("CN=p256") && !Thread.currentThread().isInterrupted()) {
        seen = handshake(client.clientContext(), server);
      }
      assertThat(seen).isEqualTo("CN=ed25519");
    }
  }

  @Test
  @Timeout(60)
  void aClientOfARetiredCaCannotResumeItsSession() throws IOException {
    try (TlsIdentity server = TlsIdentity.load(files, 10);
        TlsIdentity client = TlsIdentity.load(files, NEVER_MILLIS)) {
      server.serverContext().sessionContext().setSessionTimeout(3600);
      client.clientContext().sessionContext().setSessionTimeout(3600);
      assertThat(handshake(client.clientContext(), server)).isEqualTo("CN=p256");
      Files.writeString(files.ca(), pem("rsa.crt"));
      assertThatThrownBy(
              () -> {
                while (!Thread.currentThread().isInterrupted()) {
                  handshake(client.clientContext(), server);
                }
              })
          .hasStackTraceContaining("PKIX path");
    }
  }

  private static String subject(AdvancedTlsX509KeyManager keys) {
    String alias = keys.chooseEngineServerAlias("any", null, null);
    return keys.getCertificateChain(alias)[0].getSubjectX500Principal().getName();
  }

  private void assertRefused(Path file, String reason) {
    assertThatThrownBy(() -> TlsIdentity.load(files))
        .isInstanceOf(TlsException.class)
        .hasMessageContaining(file + " " + reason)
        .message()
        .doesNotContainPattern("[A-Za-z0-9+]{32}");
  }

  /** Connects the identity to itself in memory, and returns the name that the server saw. */
  private String handshake() throws IOException {
    try (TlsIdentity identity = TlsIdentity.load(files)) {
      return handshake(identity.clientContext(), identity);
    }
  }

  private static String handshake(SslContext from, TlsIdentity to) throws IOException {
    SslHandler accepting = to.serverContext().newHandler(ByteBufAllocator.DEFAULT);
    SslHandler connecting = from.newHandler(ByteBufAllocator.DEFAULT, "localhost", 1);
    EmbeddedChannel server = new EmbeddedChannel(accepting);
    EmbeddedChannel client = new EmbeddedChannel(connecting);
    while (!client.outboundMessages().isEmpty() || !server.outboundMessages().isEmpty()) {
      transfer(client, server);
      transfer(server, client);
    }
    assertThat(connecting.handshakeFuture().isSuccess()).isTrue();
    var peer = (X509Certificate) accepting.engine().getSession().getPeerCertificates()[0];
    client.finishAndReleaseAll();
    server.finishAndReleaseAll();
    return peer.getSubjectX500Principal().getName();
  }

  private static void transfer(EmbeddedChannel from, EmbeddedChannel to) {
    for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
      to.writeInbound(bytes);
    }
  }

  private void write(String cert, String key) throws IOException {
    Files.writeString(files.cert(), cert);
    Files.writeString(files.key(), key);
  }

  private static byte[] der(String pem) {
    return Base64.getMimeDecoder().decode(pem.replaceAll("-----.*-----", ""));
  }

  private static String pem(String name) throws IOException {
    try (InputStream in = TlsIdentityTest.class.getResourceAsStream(name)) {
      return new String(Objects.requireNonNull(in, name).readAllBytes(), UTF_8);
    }
  }
}
