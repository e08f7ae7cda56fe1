package io.rutile.verify.process;

import static io.rutile.verify.workload.Connections.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.error.RutileException;
import io.rutile.base.testing.FirstSeed;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Transaction;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.workload.BankWorkload;
import io.rutile.verify.workload.ClusterFollower;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.Keys;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A second cluster gets the changes of a bank by change feeds while regions split and merge: at
 * every point of comparison both have the same.
 */
class FeedReplayTest {
  private static final int ROUNDS = 2;
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final long seed = FirstSeed.get();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void aFollowerIsEqualWhileRegionsSplitAndMerge() throws Exception {
    Map<String, String> often = Map.of("cdc.min-ts-interval", "100ms");
    try (OneNode first = OneNode.start(directory.resolve("first"), often);
        OneNode second = OneNode.start(directory.resolve("second"), Map.of())) {
      run(first.pd.clientUrl(), second.pd.clientUrl());
    }
  }

  private void run(String first, String second) {
    try (Connections source = new Connections(first);
        Connections copy = new Connections(second);
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        PdHttp pages = new PdHttp(first, null)) {
      for (byte[] key : Keys.SPLITS) {
        until(() -> source.split(KeyCodec.encode(key)));
      }
      BankWorkload bank = new BankWorkload(source, "bank");
      bank.start(seed);
      try (ClusterFollower follower = new ClusterFollower(source.pd(), channels)) {
        for (int round = 0; round < ROUNDS; round++) {
          byte[] border =
              KeyCodec.encode(("b/bank/" + round % 10).getBytes(StandardCharsets.UTF_8));
          until(() -> source.split(border));
          compare(follower, source, copy);
          until(() -> isMerged(pages, source, border));
          compare(follower, source, copy);
        }
        assertThat(follower.wrong()).as("seed %d", seed).isEmpty();
      }
      assertThat(bank.end().wrong()).as("seed %d", seed).isEmpty();
    }
  }

  static void until(Callable<Boolean> condition) {
    await().atMost(PATIENCE).ignoreExceptionsInstanceOf(PdException.class).until(condition);
  }

  /** Has the region that begins at the key become part of the one before it; true when it has. */
  static boolean isMerged(PdHttp pages, Connections source, byte[] border) {
    List<RegionInfo> regions = source.regions();
    for (int i = 1; i < regions.size(); i++) {
      byte[] start = regions.get(i).region().getStartKey().toByteArray();
      if (Arrays.equals(start, border)) {
        order(pages, regions.get(i), regions.get(i - 1));
        return false;
      }
    }
    return true;
  }

  /** PD refuses while an earlier order is under way. */
  private static void order(PdHttp pages, RegionInfo from, RegionInfo into) {
    try {
      String unused =
          pages.post(
              "/pd/api/v1/operators",
              Map.of(
                  "name", "merge-region",
                  "source_region_id", from.region().getId(),
                  "target_region_id", into.region().getId()));
    } catch (RutileException e) {
      // The next look orders it again.
    }
  }

  /** Brings the copy up to a moment from now on, and compares all keys. */
  private static void compare(ClusterFollower follower, Connections source, Connections copy) {
    long now = patiently(source.db()::timestamp);
    until(() -> follower.resolved() >= now);
    long moment = follower.resolved();
    Map<ByteString, Row> changes = follower.take(moment);
    patiently(() -> apply(changes, copy));
    assertThat(content(copy, patiently(copy.db()::timestamp)))
        .as("at %d", moment)
        .isNotEmpty()
        .isEqualTo(content(source, moment));
  }

  /** Returns when the copy has the changes. */
  private static long apply(Map<ByteString, Row> changes, Connections copy) {
    Transaction transaction = copy.db().begin();
    changes.forEach((key, row) -> {
      if (row.getOpType() == Row.OpType.PUT) {
        transaction.put(Bytes.of(key.toByteArray()), Bytes.of(row.getValue().toByteArray()));
      } else {
        transaction.delete(Bytes.of(key.toByteArray()));
      }
    });
    return transaction.commit();
  }

  private static List<KeyValue> content(Connections cluster, long timestamp) {
    return patiently(() -> cluster.db().snapshot(timestamp).scan(Range.all()).toList());
  }
}
