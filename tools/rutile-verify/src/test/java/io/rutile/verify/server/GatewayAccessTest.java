package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.rutile.base.tls.TlsFiles;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.PermissionDeniedException;
import io.rutile.client.Rutile;
import io.rutile.client.Watch;
import io.rutile.pd.PdServer;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.pdpb.AllocIDRequest;
import io.rutile.rpc.channel.HostPort;
import io.rutile.server.gateway.Gateway;
import io.rutile.server.node.StoreNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that with TLS, the servers authorize the gateway's callers by their own rights, regardless
 * of the gateway's rights.
 */
@Tag("night")
class GatewayAccessTest {
  private static final Bytes OWN_KEY = Bytes.of("a/1");
  private static final Bytes FOREIGN_KEY = Bytes.of("b/1");

  @Test
  void callersAreAuthorizedByTheirOwnRightsNotTheGateways(@TempDir Path directory)
      throws Exception {
    try (SecuredCluster cluster = new SecuredCluster(directory)) {
      String anyPort = "https://127.0.0.1:0";
      PdServer pd =
          cluster.register(PdServer.start(cluster.member("pd", anyPort, anyPort, List.of())));
      StoreNode store =
          cluster.startStore(
              "store", pd, Map.of("security.cert-allowed-cn", "pd,tikv,root,gateway,alice,nobody"));
      var config =
          new Gateway.Config(
              new HostPort("127.0.0.1", 0),
              null,
              List.of(pd.clientUrl()),
              cluster.as("gateway").identity().files());
      String gateway = "127.0.0.1:" + cluster.register(Gateway.start(config)).port();
      Reader reader = new Reader(cluster, gateway, store.storeId());
      assertThat(reader.denialMessage("stranger", "rutile-gateway-caller", "root"))
          .contains("not allowed by this server");

      cluster.changePolicy(
          pd,
          "grant pd cluster",
          "grant tikv cluster",
          "grant gateway cluster",
          "grant root admin",
          "grant alice read-write --prefix=a/",
          "enable");
      cluster.awaitPolicy(pd, store.address());
      TlsFiles files = cluster.as("alice").identity().files();
      Rutile db =
          cluster.register(
              Rutile.connect(
                  gateway, ClientOptions.DEFAULT.withTls(files.ca(), files.cert(), files.key())));
      Watch watch = db.watch(OWN_KEY, db.timestamp());
      db.update(txn -> txn.put(OWN_KEY, OWN_KEY));
      assertThat(watch.take().key()).isEqualTo(OWN_KEY);
      assertThatThrownBy(() -> db.snapshot().get(FOREIGN_KEY))
          .hasMessageContaining("\"alice\" may not");
      assertThatThrownBy(db.watch(FOREIGN_KEY)::take).isInstanceOf(PermissionDeniedException.class);
      assertThat(reader.denialMessage("alice", "rutile-caller", "root"))
          .startsWith("\"alice\" may not read");
      assertThat(reader.denialMessage("nobody")).contains("no access rule names it");
      OpenCall administration =
          new OpenCall(cluster.as("alice").channel(gateway), "pdpb.PD/AllocID");
      assertThat(administration.finish(AllocIDRequest.getDefaultInstance()).getDescription())
          .contains("it needs the admin role");

      cluster.changePolicy(pd, "revoke gateway", "grant gateway admin");
      cluster.awaitPolicy(pd, store.address());
      assertThat(reader.denialMessage("alice")).contains("may not act as a gateway");
      assertThatThrownBy(() -> db.raw().get(FOREIGN_KEY))
          .isInstanceOf(PermissionDeniedException.class);
    }
  }

  private record Reader(SecuredCluster cluster, String gateway, long storeId) {
    String denialMessage(String caller, String... headers) throws Exception {
      var get = GetRequest.newBuilder().setKey(ByteString.copyFromUtf8(FOREIGN_KEY.toString()));
      get.getContextBuilder().getPeerBuilder().setStoreId(storeId);
      Status status =
          new OpenCall(cluster.as(caller).channel(gateway), "tikvpb.Tikv/KvGet", headers)
              .finish(get.build());
      assertThat(status.getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
      return status.getDescription();
    }
  }
}
