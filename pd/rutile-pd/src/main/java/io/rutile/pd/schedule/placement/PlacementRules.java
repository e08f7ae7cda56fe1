package io.rutile.pd.schedule.placement;

import io.rutile.base.codec.MemComparable;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.RutileException;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.base.text.Texts;
import io.rutile.meta.MetaKv;
import io.rutile.pd.config.ConfigException;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.config.ReplicationConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Manages the cluster's placement rules. A change is applied to a copy, validated as a whole,
 * persisted in one transaction and then published, so a failure changes nothing. Virtual threads
 * make changes one at a time, under a lock; {@link #current()} is thread-safe.
 *
 * <p>A cluster starts with the rule {@code pd/default}, derived from the {@code replication}
 * section. While that rule covers all keys, changes to the section are written to the rule, and
 * {@code max-replicas} shows the rule's count. The rule's location labels are never copied back to
 * the section.
 */
public final class PlacementRules {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final TypeReference<Map<String, Object>> OBJECT = new TypeReference<>() {};

  private final MetaKv meta;
  private final MetaPaths paths;
  private final Supplier<ClusterImage> image;
  private final ReentrantLock lock = new ReentrantLock();
  private volatile RuleSet current;

  /**
   * Loads the stored rules, or stores the default rule if there are none.
   *
   * @param image used to validate rules against the stores
   */
  public PlacementRules(
      MetaKv meta, MetaPaths paths, ReplicationConfig config, Supplier<ClusterImage> image) {
    this.meta = meta;
    this.paths = paths;
    this.image = image;
    this.current = load();
    if (current.rules().isEmpty()) {
      Draft draft = new Draft();
      draft.put(PlacementRule.ofConfig(config));
      draft.commit(meta.exempt());
    }
  }

  private RuleSet load() {
    List<PlacementRule> rules = new ArrayList<>();
    Map<String, RuleGroup> groups = new TreeMap<>();
    for (KeyValue pair : meta.scanPrefix(paths.rulePrefix())) {
      rules.add(RuleJson.rule(parse(pair)));
    }
    for (KeyValue pair : meta.scanPrefix(paths.ruleGroupPrefix())) {
      RuleGroup group = RuleJson.group(parse(pair));
      groups.put(group.id(), group);
    }
    return rules.isEmpty() ? RuleSet.EMPTY : new RuleSet(rules, groups);
  }

  static Map<String, Object> parse(KeyValue pair) {
    try {
      return JSON.readValue(pair.getValue().toByteArray(), OBJECT);
    } catch (JacksonException e) {
      throw new CorruptionException(
          "PD:json:ErrJSONUnmarshal", "value of " + pair.getKey().toStringUtf8(), e);
    }
  }

  /** The current rules. Thread-safe. */
  public RuleSet current() {
    return current;
  }

  /**
   * A working copy of the rules. Edits are neither visible nor durable until the change succeeds.
   *
   * <p>Owned by: the changing thread, under the lock.
   */
  public final class Draft {
    private final Map<PlacementRule.Key, PlacementRule> rules = new LinkedHashMap<>();
    private final Map<String, RuleGroup> groups;
    private final TxnRequest.Builder writes = TxnRequest.newBuilder();
    private long putBytes;

    private Draft() {
      current.rules().forEach(rule -> rules.put(rule.key(), rule));
      groups = new TreeMap<>(current.configuredGroups());
    }

    public void put(PlacementRule rule) {
      checkKeys(rule);
      checkStores(rule);
      rules.put(rule.key(), rule);
      RequestOp put = MetaKv.putOp(pathOf(rule.key()), JSON.writeValueAsBytes(RuleJson.rule(rule)));
      putBytes += put.getSerializedSize();
      if (putBytes
          > Share.REQUESTS.bytes()
              / 4) { // The rules can be far larger than the request, because a bundle's group ID is
        // repeated in every rule.
        throw PlacementException.invalidRule("the rules are too large for one request");
      }
      writes.addSuccess(put);
    }

    public void delete(String groupId, String id) {
      PlacementRule.Key key = new PlacementRule.Key(groupId, id);
      if (rules.remove(key) != null) {
        writes.addSuccess(MetaKv.deleteOp(pathOf(key)));
      }
    }

    /** Deletes the group's rules whose IDs match. */
    public void deleteMatching(String groupId, Predicate<String> ids) {
      for (PlacementRule.Key key : List.copyOf(rules.keySet())) {
        if (key.groupId().equals(groupId) && ids.test(key.id())) {
          delete(groupId, key.id());
        }
      }
    }

    public void put(RuleGroup group) {
      if (group.isDefault()) {
        deleteGroup(group.id());
        return;
      }
      groups.put(group.id(), group);
      writes.addSuccess(
          MetaKv.putOp(paths.ruleGroup(group.id()), JSON.writeValueAsBytes(RuleJson.group(group))));
    }

    /** Resets a group's index and override, keeping its rules. */
    public void deleteGroup(String groupId) {
      if (groups.remove(groupId) != null) {
        writes.addSuccess(MetaKv.deleteOp(paths.ruleGroup(groupId)));
      }
    }

    /** The IDs of all groups that are configured or have rules. */
    public List<String> groupIds() {
      List<String> ids = new ArrayList<>(groups.keySet());
      rules
          .keySet()
          .forEach(key -> {
            if (!ids.contains(key.groupId())) {
              ids.add(key.groupId());
            }
          });
      return ids;
    }

    private void commit(MetaKv target) {
      RuleSet changed = RuleSet.of(rules.values(), groups);
      if (writes.getSuccessCount() > 0) {
        target.commit(writes.build());
      }
      current = changed;
    }
  }

  private String pathOf(PlacementRule.Key key) {
    return paths.rule(key.groupId(), key.id());
  }

  /** Unless the key type is raw, boundaries must be memcomparable-encoded, like region keys. */
  private void checkKeys(PlacementRule rule) {
    String type = image.get().config().pdServer().keyType();
    if (type.equals("raw")) {
      return;
    }
    checkKey("start key", rule.startKey(), type);
    checkKey("end key", rule.endKey(), type);
  }

  private static void checkKey(String name, byte[] key, String type) {
    if (key.length == 0) {
      return;
    }
    try {
      MemComparable.decode(key);
    } catch (RutileException | IllegalArgumentException e) {
      throw PlacementException.invalidRule(name + " should be encoded in " + type + " mode");
    }
  }

  private void checkStores(PlacementRule rule) {
    List<StoreInfo> stores = image.get().liveStores();
    if (!stores.isEmpty() && stores.stream().noneMatch(rule::matchesStore)) {
      throw PlacementException.invalidRule(
          Texts.format(
              "rule '%s' from rule group '%s' can not match any store", rule.id(), rule.groupId()));
    }
  }

  /** A set of edits that is applied atomically. */
  @FunctionalInterface
  public interface Change {
    void apply(Draft draft);
  }

  /**
   * @throws PlacementException if a rule, or the resulting set of rules, is invalid
   */
  public void change(Change change) {
    change(meta, change);
  }

  private void change(MetaKv target, Change change) {
    lock.lock();
    try {
      Draft draft = new Draft();
      change.apply(draft);
      draft.commit(target);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Updates the default rule from the {@code replication} section, before that change is persisted.
   *
   * @throws ConfigException if no default rule covers all keys
   */
  public void onConfigChange(PdConfig before, PdConfig after) {
    ReplicationConfig old = before.replication();
    ReplicationConfig updated = after.replication();
    if (!updated.enablePlacementRules()) {
      return;
    }
    boolean isUnchanged =
        old.maxReplicas() == updated.maxReplicas()
            && old.locationLabels().equals(updated.locationLabels())
            && old.isolationLevel().equals(updated.isolationLevel());
    PlacementRule rule = defaultRule();
    if (rule == null && !isUnchanged) {
      throw new ConfigException(
          "cannot update MaxReplicas, LocationLabels or IsolationLevel when placement rules feature"
              + " is enabled and the default rule does not cover all keys, please update rule instead");
    }
    // The section may have changed while the rules were off.
    if (rule != null && !(isUnchanged && old.enablePlacementRules())) {
      change(
          meta.exemptUpTo(MetaKv.MAX_DOCUMENT_BYTES),
          draft -> draft.put(rule.withReplicationConfig(old, updated)));
    }
  }

  /** Returns {@code config} with {@code max-replicas} set to the default rule's count. */
  public PdConfig appliedTo(PdConfig config) {
    PlacementRule rule = defaultRule();
    if (rule == null || !config.replication().enablePlacementRules()) {
      return config;
    }
    try {
      return config.with(Map.of("replication.max-replicas", rule.count()));
    } catch (ConfigException e) {
      return config; // The rule's count exceeds the setting's maximum of 100.
    }
  }

  private @Nullable PlacementRule defaultRule() {
    PlacementRule rule = current.rule(PlacementRule.DEFAULT_GROUP, PlacementRule.DEFAULT_ID);
    return rule != null && rule.coversAllKeys() ? rule : null;
  }
}
