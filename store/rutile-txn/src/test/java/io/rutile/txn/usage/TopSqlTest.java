package io.rutile.txn.usage;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualTimers;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.resourceusageagent.GroupTagRecordItem;
import io.rutile.proto.resourceusageagent.ResourceUsageRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TopSqlTest {
  private final ManualTimers time = new ManualTimers(100_000);
  private final TopSql topSql = new TopSql(time, time);

  /** The reported items, each as "tag second cpu-ms read-keys written-keys". */
  private final List<String> items = new ArrayList<>();

  private final Consumer<List<ResourceUsageRecord>> collector =
      report -> {
        for (ResourceUsageRecord record : report) {
          for (GroupTagRecordItem item : record.getRecord().getItemsList()) {
            items.add(
                "%s %d %d %d %d"
                    .formatted(
                        record.getRecord().getResourceGroupTag().toStringUtf8(),
                        item.getTimestampSec(),
                        item.getCpuTimeMs(),
                        item.getReadKeys(),
                        item.getWriteKeys()));
          }
        }
      };

  @BeforeEach
  void keepTwoTagsAndReportEveryTwoSeconds() {
    topSql.setSettings(new TopSql.Settings(Duration.ofSeconds(2), 2, Duration.ofSeconds(1)));
  }

  private void run(String tag, long cpuMillis) {
    Context context =
        Context.newBuilder().setResourceGroupTag(ByteString.copyFromUtf8(tag)).build();
    topSql.record(context, cpuMillis * 1_000_000, 10, 1);
  }

  private void advanceSeconds(long seconds) {
    time.advanceNanos(seconds * 1_000_000_000);
  }

  @Test
  void eachWindowKeepsItsMostExpensiveTagsAndSumsTheRest() {
    topSql.subscribe(collector);
    run("a", 5);
    run("a", 5);
    run("b", 1);
    run("c", 7);
    run("d", 2);
    run("", 99);
    advanceSeconds(1);
    assertThat(items).isEmpty();
    run("b", 3);
    advanceSeconds(1);
    assertThat(items)
        .containsExactlyInAnyOrder("a 100 10 20 2", "c 100 7 10 1", " 100 3 20 2", "b 101 3 10 1");
  }

  @Test
  void nothingIsKeptWithoutASubscriber() {
    topSql.subscribe(collector);
    run("before", 1);
    topSql.unsubscribe(collector);
    advanceSeconds(1);
    run("between", 1);
    topSql.subscribe(collector);
    run("after", 1);
    advanceSeconds(2);
    assertThat(items).containsExactly("after 101 1 10 1");
  }

  @Test
  void tagsThatDoNotFitStillCountTowardsTheTotal() {
    topSql.subscribe(collector);
    run("x".repeat(100_000), 50);
    for (int i = 0; i < 12_000; i++) {
      run("tag" + i, 1);
    }
    advanceSeconds(2);
    assertThat(items).hasSize(3).contains(" 100 12048 119990 11999");
  }
}
