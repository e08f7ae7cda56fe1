package io.rutile.cdc;

import static io.rutile.cdc.CdcFixture.key;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.gap.LogGap;
import io.rutile.cdc.CdcFixture.Client;
import io.rutile.proto.cdcpb.Event.LogType;
import org.junit.jupiter.api.Test;

/** Watches across a gap: a range deletion of [b, c) that ends at timestamp 20. */
class WatchGapTest {
  private static final LogGap GAP =
      new LogGap(LogGap.Kind.DELETE_RANGE, 15, 20, new KeyRange(key("b"), key("c")));

  private final CdcFixture cdc = new CdcFixture(1 << 20);

  private Client watch(String start, String end, long checkpointTs) {
    Client client = cdc.connect(Connection.Kind.WATCH);
    client.connection.request(
        CdcFixture.request(1, checkpointTs)
            .setStartKey(ByteString.copyFrom(key(start)))
            .setEndKey(ByteString.copyFrom(key(end)))
            .build());
    return client.read();
  }

  private static void assertRunning(Client client) {
    assertThat(client.read().errors).isEmpty();
    assertThat(client.types()).contains(LogType.INITIALIZED);
  }

  @Test
  void aGapEndsOnlyTheWatchesOnItsKeys() {
    Client covering = watch("a", "bb", 10);
    Client adjacent = watch("c", "d", 10);
    Client changefeed = cdc.subscribe(10).read();
    cdc.feeds.onGap(GAP);
    assertThat(covering.read().errors)
        .containsExactly(CdcErrors.missedChanges(GAP.describeStart()));
    assertThat(covering.errors.toString()).contains("a range deletion at or after");
    assertRunning(adjacent);
    assertRunning(changefeed);
  }

  @Test
  void aGapRejectsOnlyWatchesThatResumeFromBeforeItsEnd() {
    cdc.gaps.add(GAP);
    for (long checkpointTs : new long[] {0, 19}) {
      Client resumed = watch("a", "z", checkpointTs);
      assertThat(resumed.errors).containsExactly(CdcErrors.missedChanges(GAP.describeStart()));
      assertThat(resumed.types()).doesNotContain(LogType.INITIALIZED);
    }
    assertRunning(watch("a", "z", 20));
    assertRunning(watch("a", "b", 19));
    assertRunning(cdc.subscribe(19));
  }
}
