package io.rutile.pd.schedule.placement;

import io.rutile.base.clock.Clock;
import io.rutile.meta.MetaKv;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import tools.jackson.databind.json.JsonMapper;

/**
 * Manages the cluster's region label rules, and expires labels that have a TTL. Virtual threads
 * make changes one at a time under a lock, persisting them before they are published. {@link
 * #current()} is thread-safe.
 */
public final class RegionLabeler {
  private static final JsonMapper JSON = JsonMapper.shared();

  private final Clock clock;
  private final MetaKv meta;
  private final MetaPaths paths;
  private final ReentrantLock lock = new ReentrantLock();
  private volatile RegionLabels current;

  /** Loads the stored rules. */
  public RegionLabeler(Clock clock, MetaKv meta, MetaPaths paths) {
    this.clock = clock;
    this.meta = meta;
    this.paths = paths;
    Map<String, RegionLabelRule> rules = new LinkedHashMap<>();
    for (KeyValue pair : meta.scanPrefix(paths.regionLabelPrefix())) {
      RegionLabelRule rule = RuleJson.label(PlacementRules.parse(pair), clock.wallMillis());
      rules.put(rule.id(), rule);
    }
    this.current = new RegionLabels(rules.values());
    expire();
  }

  /** The current rules. Thread-safe. */
  public RegionLabels current() {
    return current;
  }

  /** Parses a rule. A label's TTL starts now, unless it has {@code start_at}. */
  public RegionLabelRule parse(Map<String, ?> json) {
    return RuleJson.label(json, clock.wallMillis());
  }

  /** Atomically puts some rules and deletes others. */
  public void change(Collection<RegionLabelRule> put, Collection<String> delete) {
    change(meta, put, delete);
  }

  /** Puts rules that PD itself needs, which are exempt from the space quota. */
  public void putSystemRules(Collection<RegionLabelRule> put) {
    change(meta.exempt(), put, List.of());
  }

  private void change(MetaKv target, Collection<RegionLabelRule> put, Collection<String> delete) {
    lock.lock();
    try {
      Map<String, RegionLabelRule> rules = new LinkedHashMap<>();
      current.rules().forEach(rule -> rules.put(rule.id(), rule));
      TxnRequest.Builder writes = TxnRequest.newBuilder();
      for (String id : delete) {
        if (rules.remove(id) != null) {
          writes.addSuccess(MetaKv.deleteOp(paths.regionLabelPrefix() + id));
        }
      }
      for (RegionLabelRule rule : put) {
        rules.put(rule.id(), rule);
        writes.addSuccess(
            MetaKv.putOp(
                paths.regionLabelPrefix() + rule.id(),
                JSON.writeValueAsBytes(RuleJson.label(rule))));
      }
      if (writes.getSuccessCount() > 0) {
        target.commit(writes.build());
      }
      current = new RegionLabels(rules.values());
    } finally {
      lock.unlock();
    }
  }

  /** Removes expired labels. Called periodically. */
  public void expire() {
    lock.lock();
    try {
      long now = clock.wallMillis();
      for (RegionLabelRule rule : List.copyOf(current.rules())) {
        List<RegionLabelRule.Label> unexpired =
            rule.labels().stream().filter(label -> label.expiresMillis() > now).toList();
        if (unexpired.isEmpty()) {
          change(meta.exempt(), List.of(), List.of(rule.id()));
        } else if (unexpired.size() < rule.labels().size()) {
          putSystemRules(
              List.of(new RegionLabelRule(rule.id(), rule.index(), unexpired, rule.ranges())));
        }
      }
    } finally {
      lock.unlock();
    }
  }
}
