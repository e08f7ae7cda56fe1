package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.Map;

/**
 * A placeholder for a scheduler of TiKV's PD that does not apply here. It can be added and removed,
 * so that setup scripts work, and its diagnostic explains why it does nothing.
 */
record NoOpScheduler(String name, String reason) implements Scheduler {
  static final String SLOW_TREND = "evict-slow-trend-scheduler";
  static final String WITNESS = "balance-witness-scheduler";

  static Scheduler slowTrend(Map<String, ?> settings) {
    return new NoOpScheduler(
        SLOW_TREND, "stores do not report a slow trend; use evict-slow-store-scheduler");
  }

  static Scheduler witness(Map<String, ?> settings) {
    return new NoOpScheduler(WITNESS, "witness peers are not supported");
  }

  @Override
  public Proposal propose(Planning planning) {
    return Proposal.nothing(reason);
  }
}
