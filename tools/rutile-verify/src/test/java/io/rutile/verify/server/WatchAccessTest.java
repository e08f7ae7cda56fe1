package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.tls.TlsFiles;
import io.rutile.client.Bulk;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.PermissionDeniedException;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Watch;
import io.rutile.pd.PdServer;
import io.rutile.server.node.StoreNode;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a tenant's watches under access control. */
@Tag("night")
@Timeout(170)
class WatchAccessTest {
  @Test
  void deniedWatchDoesNotFailOtherWatchesOnItsStream(@TempDir Path directory) throws Exception {
    try (SecuredCluster cluster = new SecuredCluster(directory)) {
      String anyPort = "https://127.0.0.1:0";
      PdServer pd =
          cluster.register(PdServer.start(cluster.member("pd", anyPort, anyPort, List.of())));
      StoreNode store =
          cluster.startStore(
              "store", pd, Map.of("storage.api-version", "2", "storage.enable-ttl", "true"));
      cluster.changePolicy(
          pd,
          "grant pd cluster",
          "grant tikv cluster",
          "grant root admin",
          "grant alice read-write --keyspace=DEFAULT --prefix=a/",
          "enable");
      cluster.awaitPolicy(pd, store.address());
      TlsFiles files = cluster.as("alice").identity().files();
      Rutile db =
          cluster.register(
              Rutile.connect(
                  pd.clientUrl(),
                  ClientOptions.DEFAULT
                      .withKeyspace("DEFAULT")
                      .withTls(files.ca(), files.cert(), files.key())));

      Watch own = db.watch(Bytes.of("a/"), db.timestamp());
      db.update(txn -> txn.put(Bytes.of("a/1"), Bytes.of("before")));
      assertThat(own.take().key()).isEqualTo(Bytes.of("a/1"));

      Watch foreign = db.watch(Bytes.of("b/"));
      assertThatThrownBy(foreign::take)
          .isInstanceOf(PermissionDeniedException.class)
          .hasMessageContaining("alice");
      db.update(txn -> txn.put(Bytes.of("a/2"), Bytes.of("after")));
      assertThat(own.take().key()).isEqualTo(Bytes.of("a/2"));

      // A tenant may not hold back GC, but can still export.
      Range prefix = Range.prefix(Bytes.of("a/"));
      assertThat(Bulk.of(db).exportTo(OutputStream.nullOutputStream(), prefix).entries())
          .isEqualTo(2);
    }
  }
}
