package io.rutile.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.cli.CommandRun;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupLocksTest {
  /** With one round of the backup per lock, these would take far longer than the test's timeout. */
  private static final int ROWS = 5_000;

  private static final Bytes PRIMARY = Bytes.of("row-0");

  @TempDir Path directory;

  @Test
  void aBackupResolvesTheLocksOfAnAbandonedLargeCommitRegionByRegion() {
    String location = directory.resolve("backup").toString();
    try (OneNode source = OneNode.start(directory.resolve("source"), Map.of())) {
      commitOnlyThePrimaryKey(source, prewriteAllRows(source));
      source.splitAt("row-3");
      assertThat(CommandRun.of("backup", location, "--pd", source.endpoint()).err()).isEmpty();
      assertThat(source.locks(Bytes.of("row-"))).isEmpty();
    }
    try (OneNode target = OneNode.start(directory.resolve("target"), Map.of())) {
      assertThat(CommandRun.of("restore", location, "--pd", target.endpoint()).err()).isEmpty();
      assertThat(target.db().snapshot().scan(Range.prefix(Bytes.of("row-"))).toList())
          .hasSize(ROWS);
    }
  }

  @Test
  void aBackupDoesNotWaitForTheCleanupOfARolledBackTransaction() {
    String location = directory.resolve("backup").toString();
    try (OneNode source = OneNode.start(directory.resolve("source"), Map.of())) {
      source.rollBack(PRIMARY.toByteArray(), prewriteAllRows(source));
      assertThat(CommandRun.of("backup", location, "--pd", source.endpoint()).err()).isEmpty();
      assertThat(source.locks(Bytes.of("row-"))).hasSizeGreaterThan(ROWS / 2);
    }
  }

  /** Returns the transaction's start_ts. */
  private static long prewriteAllRows(OneNode cluster) {
    ByteString primary = ByteString.copyFrom(PRIMARY.toByteArray());
    long startTs = cluster.db().timestamp();
    PrewriteRequest.Builder prewrite =
        PrewriteRequest.newBuilder()
            .setPrimaryLock(primary)
            .setStartVersion(startTs)
            .setTxnSize(ROWS);
    for (int row = 0; row < ROWS; row++) {
      ByteString key = ByteString.copyFromUtf8("row-" + row);
      prewrite.addMutations(Mutation.newBuilder().setKey(key).setValue(key));
    }
    var prewritten =
        cluster.send(PRIMARY, Rpc.PREWRITE, context -> prewrite.setContext(context).build());
    assertThat(prewritten.getErrorsList()).isEmpty();
    return startTs;
  }

  private static void commitOnlyThePrimaryKey(OneNode cluster, long startTs) {
    CommitRequest.Builder commit =
        CommitRequest.newBuilder()
            .addKeys(ByteString.copyFrom(PRIMARY.toByteArray()))
            .setStartVersion(startTs)
            .setCommitVersion(cluster.db().timestamp());
    var committed =
        cluster.send(PRIMARY, Rpc.COMMIT, context -> commit.setContext(context).build());
    assertThat(committed.hasError()).isFalse();
  }
}
