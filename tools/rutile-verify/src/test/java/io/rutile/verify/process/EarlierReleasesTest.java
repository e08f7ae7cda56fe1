package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.verify.client.JavaClients;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiSession;
import org.tikv.kvproto.Kvrpcpb.KvPair;
import org.tikv.raw.RawKVClient;
import org.tikv.shade.com.google.protobuf.ByteString;
import org.tikv.txn.KVClient;

/**
 * Opens data directories left behind by killed playgrounds of earlier releases. {@code
 * releases/N.zip} has data format N. It holds 100 raw keys except number 7; 50 transactional keys,
 * each written twice, of which number 7 was then deleted; and the keyspace {@code shop}.
 */
class EarlierReleasesTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = "1")
  void anOldDirectoryOpensWithAllItsData(String format) throws Exception {
    unpack(format);
    try (Playground playground = Playground.start(directory, 1)) {
      TiConfiguration configuration =
          JavaClients.withLongTimeouts(TiConfiguration.createRawDefault(playground.pdEndpoint()));
      try (TiSession session = TiSession.create(configuration)) {
        checkRawKeys(session.createRawClient());
      }
      configuration = TiConfiguration.createDefault(playground.pdEndpoint());
      try (TiSession session = TiSession.create(configuration);
          KVClient client = session.createKVClient()) {
        long now = session.getTimestamp().getVersion();
        assertThat(client.get(bytes("txn-007"), now)).isEqualTo(ByteString.EMPTY);
        assertThat(client.get(bytes("txn-008"), now)).isEqualTo(bytes("round-1-8"));
        assertThat(client.scan(bytes("txn-"), bytes("txn."), now)).hasSize(49);
      }
      try (Loopback http = new Loopback()) {
        assertThat(http.get(playground.pdEndpoint(), "/pd/api/v2/keyspaces/shop"))
            .contains("\"name\": \"shop\"");
      }
    }
  }

  private static void checkRawKeys(RawKVClient client) {
    List<KvPair> pairs = client.scanPrefix(bytes("raw-"));
    assertThat(pairs).hasSize(99);
    assertThat(client.get(bytes("raw-007"))).isEmpty();
    assertThat(client.get(bytes("raw-099"))).contains(bytes("value-99"));
    client.put(bytes("raw-007"), bytes("new"));
    assertThat(client.get(bytes("raw-007"))).contains(bytes("new"));
    client.close();
  }

  private void unpack(String format) throws IOException {
    InputStream data =
        Objects.requireNonNull(
            EarlierReleasesTest.class.getResourceAsStream("/releases/" + format + ".zip"));
    try (ZipInputStream files = new ZipInputStream(data)) {
      for (ZipEntry file = files.getNextEntry(); file != null; file = files.getNextEntry()) {
        Path path = directory.resolve("data").resolve(file.getName());
        Files.createDirectories(path.getParent());
        Files.copy(files, path);
      }
    }
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
