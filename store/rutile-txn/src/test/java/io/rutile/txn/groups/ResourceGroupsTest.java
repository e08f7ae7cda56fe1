package io.rutile.txn.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.offset;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.CommandPri;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.resourcemanager.BackgroundSettings;
import io.rutile.proto.resourcemanager.ResourceGroup;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.Share;
import io.rutile.txn.testing.TestStorage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResourceGroupsTest {
  private static final int CORES = 2;
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  private final ManualTimers clock = new ManualTimers(1_700_000_000_000L);
  private final ResourceGroups groups =
      new ResourceGroups(clock, clock, CORES, new MetricRegistry());

  private static ResourceGroup group(String name, int priority) {
    return ResourceGroup.newBuilder().setName(name).setPriority(priority).build();
  }

  private static ResourceGroup group(String name, int priority, String... jobs) {
    return group(name, priority).toBuilder()
        .setBackgroundSettings(BackgroundSettings.newBuilder().addAllJobTypes(List.of(jobs)))
        .build();
  }

  private static final List<ResourceGroup> ALL =
      List.of(
          group("default", 8, "ddl", "br"),
          group("high", 16),
          group("low", 1),
          group("own", 8, "stats"),
          group("none", 0, new String[0]));

  private static Context context(String group, long override, CommandPri priority, String source) {
    Context.Builder context = Context.newBuilder().setPriority(priority).setRequestSource(source);
    context
        .getResourceControlContextBuilder()
        .setResourceGroupName(group)
        .setOverridePriority(override);
    return context.build();
  }

  /** A cooled-down query has override priority 1, regardless of its group. */
  @ParameterizedTest
  @CsvSource({
    "'',      0,  Normal, NORMAL",
    "default, 0,  High,   HIGH",
    "default, 0,  Low,    LOW",
    "default, 1,  Normal, LOW",
    "default, 16, Low,    HIGH",
    "high,    0,  Normal, HIGH",
    "high,    1,  Normal, LOW",
    "low,     0,  High,   LOW",
    "low,     8,  Normal, NORMAL",
    "none,    0,  Low,    LOW",
    "unknown, 0,  High,   HIGH"
  })
  void groupPriorityOverridesRequestPriority(
      String group, long override, CommandPri priority, Priority expected) {
    groups.update(ALL);

    assertThat(groups.priorityOf(context(group, override, priority, "")).queue())
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"default, 1", "large, 1", "half, 0.5", "tiny, 0.125", "high, 1", "unknown, 1"})
  void groupsOfOnePriorityShareByRate(String group, double weight) {
    groups.update(
        List.of(
            rated("default", 8, Integer.MAX_VALUE),
            rated("large", 8, 4000),
            rated("half", 8, 2000),
            rated("tiny", 8, 1),
            rated("high", 16, 10)));

    assertThat(groups.priorityOf(context(group, 0, CommandPri.Normal, "")).share())
        .isEqualTo(new Share(group.equals("unknown") ? "default" : group, weight));
  }

  private static ResourceGroup rated(String name, int priority, long rate) {
    ResourceGroup.Builder group = group(name, priority).toBuilder();
    group.getRUSettingsBuilder().getRUBuilder().getSettingsBuilder().setFillRate(rate);
    return group.build();
  }

  @Test
  void withoutGroupsTheRequestsOwnPriorityDecides() {
    assertThat(groups.priorityOf(context("high", 1, CommandPri.Normal, "internal_ddl")))
        .isEqualTo(new TaskPriority(Priority.NORMAL, false));
    groups.update(List.of(group("default", 8)));
    assertThat(groups.priorityOf(context("default", 1, CommandPri.Normal, "internal_ddl")))
        .isEqualTo(new TaskPriority(Priority.LOW, false));
  }

  /**
   * The last component of the request source determines the job type. A group without background
   * settings uses those of the default group.
   */
  @ParameterizedTest
  @CsvSource({
    "default, external_Select_ddl,   true",
    "default, internal_ddl_Select,   false",
    "default, ddl,                   true",
    "default, '',                    false",
    "high,    internal_br,           true",
    "unknown, internal_br,           true",
    "own,     internal_br,           false",
    "own,     internal_others_stats, true",
    "none,    internal_br,           false"
  })
  void requestSourceDeterminesBackgroundWork(String group, String source, boolean expected) {
    groups.update(ALL);

    assertThat(groups.priorityOf(context(group, 0, CommandPri.Normal, source)).background())
        .isEqualTo(expected);
  }

  @Test
  void theBackgroundLimitFollowsCpuUsage() {
    groups.update(ALL);
    assertThat(groups.limit()).isCloseTo(CORES * 0.7, offset(1e-9));
    groups.adjust(0.65);
    assertThat(groups.limit()).isCloseTo((CORES * 0.7 + 1) / 2, offset(1e-9));
    groups.adjust(0.9);
    assertThat(groups.limit()).isCloseTo(1.0, offset(1e-9));
    groups.adjust(0.3);
    assertThat(groups.limit()).isCloseTo(1.1, offset(1e-9));
    for (int i = 0; i < 5; i++) {
      groups.adjust(0.3);
    }
    assertThat(groups.limit()).isCloseTo(CORES * 0.7, offset(1e-9));
  }

  /** A throttled background write holds no latch, so other writes never wait for it. */
  @Test
  void throttledBackgroundRequestsDoNotBlockOthers() {
    Context background = context("default", 0, CommandPri.Normal, "internal_br");
    try (TestStorage store = new TestStorage(APIVersion.V1)) {
      ResourceGroups storeGroups = store.storage().resourceGroups();
      ResourceGroup.Builder limited = group("default", 8, "br").toBuilder();
      limited.getBackgroundSettingsBuilder().setUtilizationLimit(1);
      storeGroups.update(List.of(limited.build()));
      Runnable longWork = () -> store.clock().advanceNanos(TimeUnit.MINUTES.toNanos(1));
      storeGroups.quota().metered(longWork).run();

      CompletableFuture<PrewriteResponse> throttled = prewrite(store, background);
      CompletableFuture<RawGetResponse> get = get(store, background);
      PrewriteResponse foreground =
          TestStorage.await(prewrite(store, Context.getDefaultInstance()));

      assertThat(foreground.getErrorsList()).isEmpty();
      assertThat(throttled).isNotDone();
      assertThat(get).isNotDone();
      store.clock().advanceNanos(TimeUnit.HOURS.toNanos(2));
      assertThat(TestStorage.await(throttled).getErrors(0).hasLocked()).isTrue();
      assertThat(TestStorage.await(get).getNotFound()).isTrue();
    }
  }

  private static CompletableFuture<PrewriteResponse> prewrite(TestStorage store, Context context) {
    PrewriteRequest request =
        PrewriteRequest.newBuilder()
            .setContext(context)
            .setStartVersion(store.tso())
            .setLockTtl(3_000)
            .setPrimaryLock(KEY)
            .addMutations(Mutation.newBuilder().setOp(Op.Put).setKey(KEY).setValue(KEY))
            .build();
    return store.storage().txn().prewrite(request).toCompletableFuture();
  }

  private static CompletableFuture<RawGetResponse> get(TestStorage store, Context context) {
    RawGetRequest request = RawGetRequest.newBuilder().setContext(context).setKey(KEY).build();
    return store.storage().raw().get(request).toCompletableFuture();
  }
}
