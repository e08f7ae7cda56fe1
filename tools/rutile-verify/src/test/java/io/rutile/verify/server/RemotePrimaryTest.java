package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.cli.testing.OneNode;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a prewrite's primary may belong to another region, but the keys that it writes may
 * not.
 */
class RemotePrimaryTest {
  private static final ByteString LOCAL_KEY = ByteString.copyFromUtf8("a");
  private static final ByteString REMOTE_KEY = ByteString.copyFromUtf8("z");
  private static final long START_TS = 10;

  @TempDir Path directory;

  @Test
  void onlyThePrimaryMayBeInAnotherRegion() {
    try (OneNode node = OneNode.start(directory, Map.of());
        OneNode.Client client = node.client()) {
      split(client);
      Context localRegion = context(client, LOCAL_KEY);
      Context remoteRegion = context(client, REMOTE_KEY);

      PrewriteResponse outside = client.tikv().kvPrewrite(prewrite(localRegion, REMOTE_KEY));
      assertThat(outside.getRegionError().getKeyNotInRegion().getRegionId())
          .isEqualTo(localRegion.getRegionId());
      PrewriteResponse accepted = client.tikv().kvPrewrite(prewrite(localRegion, LOCAL_KEY));
      assertThat(accepted.hasRegionError()).isFalse();
      assertThat(accepted.getErrorsList()).isEmpty();

      GetRequest get =
          GetRequest.newBuilder()
              .setContext(localRegion)
              .setKey(LOCAL_KEY)
              .setVersion(START_TS + 1)
              .build();
      assertThat(client.tikv().kvGet(get).getError().getLocked().getPrimaryLock())
          .isEqualTo(REMOTE_KEY);
      // The primary was never locked, so CheckTxnStatus may roll it back.
      CheckTxnStatusRequest status =
          CheckTxnStatusRequest.newBuilder()
              .setContext(remoteRegion)
              .setPrimaryKey(REMOTE_KEY)
              .setLockTs(START_TS)
              .setCallerStartTs(START_TS + 1)
              .setCurrentTs(START_TS + 1)
              .setRollbackIfNotExist(true)
              .build();
      var statusResponse = client.tikv().kvCheckTxnStatus(status);
      assertThat(statusResponse.hasError()).isFalse();
      assertThat(statusResponse.getCommitVersion()).isZero();
      ResolveLockRequest resolve =
          ResolveLockRequest.newBuilder().setContext(localRegion).setStartVersion(START_TS).build();
      assertThat(client.tikv().kvResolveLock(resolve).hasError()).isFalse();
      assertThat(client.tikv().kvGet(get).getNotFound()).isTrue();
    }
  }

  private static void split(OneNode.Client client) {
    SplitRegionRequest request =
        SplitRegionRequest.newBuilder()
            .setContext(context(client, LOCAL_KEY))
            .addSplitKeys(ByteString.copyFromUtf8("m"))
            .build();
    assertThat(client.tikv().splitRegion(request).hasRegionError()).isFalse();
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() ->
            context(client, LOCAL_KEY).getRegionId() != context(client, REMOTE_KEY).getRegionId());
  }

  private static Context context(OneNode.Client client, ByteString key) {
    return client.context(KeyCodec.encode(key.toByteArray()));
  }

  private static PrewriteRequest prewrite(Context context, ByteString key) {
    return PrewriteRequest.newBuilder()
        .setContext(context)
        .addMutations(Mutation.newBuilder().setKey(key).setValue(LOCAL_KEY))
        .setPrimaryLock(REMOTE_KEY)
        .setStartVersion(START_TS)
        .setLockTtl(3_000)
        .build();
  }
}
