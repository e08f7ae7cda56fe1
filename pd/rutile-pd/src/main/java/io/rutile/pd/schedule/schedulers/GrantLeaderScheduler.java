package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.plan.StoreFilters;
import java.util.Map;

/**
 * Makes the configured stores lead every region in which they have a voter, and keeps the leaders
 * there.
 */
public final class GrantLeaderScheduler extends NamedStoresScheduler {
  static final String NAME = "grant-leader-scheduler";

  private static final int MAX_TRIES = 10;

  GrantLeaderScheduler(Map<String, ?> settings) {
    super(NAME, settings);
  }

  @Override
  public boolean pinsLeaders(StoreInfo store) {
    return stores.contains(store.id());
  }

  @Override
  public Proposal propose(Planning planning) {
    if (!planning.operators().isAllowed(OperatorKind.LEADER, planning.schedule())) {
      return Proposal.nothing("leader-schedule-limit is reached");
    }
    for (long id : stores.ids()) {
      StoreInfo store = planning.image().store(id);
      if (store == null || StoreFilters.leaderTarget(planning, store) != null) {
        continue;
      }
      for (int i = 0; i < MAX_TRIES; i++) {
        RegionInfo region =
            RandomRegion.of(
                planning, stores.of(id), planning.image().regions().onStore(id).followers());
        if (region != null
            && region.isHealthy()
            && !stores.contains(region.leaderStoreId())
            && planning.operators().operator(region.id()) == null
            && Safeguard.of(planning, region).allowsLeader(id)) {
          Operator operator =
              planning.plan("grant-leader", OperatorKind.LEADER, region).leader(id).build();
          if (operator != null) {
            return Proposal.of(operator);
          }
        }
      }
    }
    return Proposal.nothing("no more leaders can be transferred to the granted stores");
  }
}
