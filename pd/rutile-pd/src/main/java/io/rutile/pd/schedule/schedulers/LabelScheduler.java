package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.proto.metapb.StoreLabel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Evicts leaders from the stores that match the {@code reject-leader} label property. */
public final class LabelScheduler implements Scheduler {
  public static final String NAME = "label-scheduler";

  /** The name of the property, and of the setting that lists its labels. */
  public static final String REJECT_LEADER = "reject-leader";

  private final List<StoreLabel> rejected;

  LabelScheduler(List<StoreLabel> rejected) {
    this.rejected = List.copyOf(rejected);
  }

  static List<StoreLabel> parse(Map<String, ?> settings) {
    List<StoreLabel> labels = new ArrayList<>();
    if (settings.get(REJECT_LEADER) instanceof List<?> pairs) {
      for (Object pair : pairs) {
        if (pair instanceof Map<?, ?> label) {
          labels.add(
              StoreLabel.newBuilder()
                  .setKey(String.valueOf(label.get("key")))
                  .setValue(String.valueOf(label.get("value")))
                  .build());
        }
      }
    }
    return labels;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Map<String, Object> settings() {
    List<Map<String, String>> pairs = new ArrayList<>();
    rejected.forEach(label -> pairs.add(Map.of("key", label.getKey(), "value", label.getValue())));
    return Map.of(REJECT_LEADER, pairs);
  }

  @Override
  public boolean rejectsLeaders(StoreInfo store) {
    for (StoreLabel label : rejected) {
      if (store.label(label.getKey()).equals(label.getValue())) {
        return true;
      }
    }
    return false;
  }

  @Override
  public Proposal propose(Planning planning) {
    return LeaderEviction.propose(planning, "label-reject-leader", this::rejectsLeaders);
  }
}
