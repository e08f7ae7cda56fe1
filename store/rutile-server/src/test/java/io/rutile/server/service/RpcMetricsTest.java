package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.kvrpcpb.Context;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class RpcMetricsTest {
  @Test
  void longNamesDoNotBecomeLabels() {
    MetricRegistry registry = new MetricRegistry();
    RpcMetrics metrics = new RpcMetrics(registry, Clock.system(), new SlowLog(Clock.system()));
    String longest = "a".repeat(256);
    String tooLong = "b".repeat(257);
    for (String name : List.of(longest, tooLong)) {
      Context.Builder context = Context.newBuilder().setRequestSource(name);
      context.getResourceControlContextBuilder().setResourceGroupName(name);
      metrics.countBySourceAndGroup(context.build());
    }
    assertThat(new String(registry.scrape(), StandardCharsets.UTF_8))
        .contains(longest, "source=\"others\"", "resource_group=\"others\"")
        .doesNotContain(tooLong);
  }
}
