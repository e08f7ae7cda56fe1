package io.rutile.pd.takeover;

import com.google.protobuf.ByteString;
import io.rutile.base.error.RutileException;
import io.rutile.base.release.MixedCluster;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.meta.MetaKv;
import io.rutile.pd.config.ConfigStore;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.schedule.SchedulerTable;
import io.rutile.pd.schedule.schedulers.LabelScheduler;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.mvccpb.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Translates the etcd keys of TiKV's PD to Rutile's layout, which is mostly the same. Leased keys
 * and the old members' own keys are dropped. Settings that Rutile does not have are reported as
 * warnings. Used once, by one thread.
 */
public final class Translation {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final TypeReference<Map<String, Object>> MAP = new TypeReference<>() {};

  private final MetaPaths paths;
  private final String root;
  private final Map<String, byte[]> translated = new TreeMap<>();
  private final List<KeyValue> binaryPairs = new ArrayList<>();
  private final Map<Long, double[]> weights = new TreeMap<>();
  private final List<String> warnings = new ArrayList<>();

  /** Scheduler settings from the old PD's main config, which override the schedulers' own keys. */
  private final Map<String, Map<String, Object>> schedulerOverrides = new TreeMap<>();

  public Translation(OldState old) {
    this.paths = new MetaPaths(old.clusterId());
    this.root = "/pd/" + Long.toUnsignedString(old.clusterId()) + "/";
    for (KeyValue pair : old.pairs()) {
      if (pair.getLease() != 0) {
        continue;
      }
      if (pair.getKey().isValidUtf8()) {
        translate(pair.getKey().toStringUtf8(), pair.getValue());
      } else {
        binaryPairs.add(pair);
      }
    }
    schedulerOverrides.forEach(
        (name, settings) -> put(paths.schedulerPrefix() + name, JSON.writeValueAsString(settings)));
    weights.forEach((store, pair) -> put(paths.storeWeight(store), pair[0] + " " + pair[1]));
    for (Region region : old.regions()) {
      translated.put(paths.region(region.getId()), region.toByteArray());
    }
    translated.put(MetaPaths.CLUSTER_ID, MetaKv.number(old.clusterId()));
  }

  /** The new store's text keys and their values, in order. */
  public Map<String, byte[]> pairs() {
    return translated;
  }

  /** The pairs whose keys are not text, which are copied as they are. */
  List<KeyValue> binaryPairs() {
    return binaryPairs;
  }

  /** Warnings about what could not be taken over. */
  public List<String> warnings() {
    return warnings;
  }

  private void put(String key, String value) {
    translated.put(key, value.getBytes(StandardCharsets.UTF_8));
  }

  private void translate(String key, ByteString value) {
    String name = key.startsWith(root) ? key.substring(root.length()) : "";
    if (name.isEmpty()) {
      if (!key.startsWith("/ms/")) {
        translated.put(key, value.toByteArray());
      }
    } else if (name.equals("config")) {
      translateConfig(value);
    } else if (name.startsWith("schedule/store_weight/")) {
      translateWeight(name, value);
    } else if (name.startsWith("scheduler_config/")) {
      translateScheduler(name.substring("scheduler_config/".length()), value);
    } else if (name.startsWith("rule_group/")) {
      String group = name.substring("rule_group/".length());
      translated.put(paths.ruleGroup(group), value.toByteArray());
    } else if (name.startsWith("keyspaces/id/")) {
      translated.put(key, isNumber(value) ? value.toByteArray() : number(value));
    } else if (!shouldSkip(name)) {
      translated.put(key, value.toByteArray());
    }
  }

  private static boolean isNumber(ByteString value) {
    return value.size() == Long.BYTES && value.byteAt(0) == 0;
  }

  /** Converts a keyspace ID, which TiKV's PD stores as text. */
  private static byte[] number(ByteString text) {
    return MetaKv.number(Long.parseUnsignedLong(text.toStringUtf8()));
  }

  /**
   * Whether a key is not imported: election keys, per-member settings, and regions, which the
   * region scan supersedes.
   */
  private static boolean shouldSkip(String name) {
    return name.equals("leader")
        || name.endsWith("/leader")
        || name.startsWith("member/")
        || name.startsWith("dc-location/")
        || name.startsWith("raft/r/");
  }

  /**
   * Translates a store weight. The old PD has a separate key for each weight: {@code <id>/leader}
   * and {@code <id>/region}.
   */
  private void translateWeight(String name, ByteString value) {
    String[] parts = name.split("/", -1);
    double[] pair = weights.computeIfAbsent(Long.parseLong(parts[2]), store -> new double[] {1, 1});
    pair[parts[3].equals("leader") ? 0 : 1] = Double.parseDouble(value.toStringUtf8());
  }

  private void translateScheduler(String name, ByteString value) {
    Map<String, Object> settings = parse("scheduler " + name, value);
    if (settings == null) {
      return;
    }
    try {
      put(paths.schedulerPrefix() + name, JSON.writeValueAsString(supported(name, settings)));
    } catch (RutileException | IllegalArgumentException | ClassCastException e) {
      warnings.add("scheduler " + name + " is not taken over: " + e.getMessage());
    }
  }

  /** Keeps the valid items. A newer PD may have values that are not supported here. */
  private Map<String, Object> supported(String name, Map<String, Object> settings) {
    try {
      return SchedulerFactory.create(name, settings).settings();
    } catch (RutileException | IllegalArgumentException | ClassCastException e) {
      Map<String, Object> supported =
          new LinkedHashMap<>(SchedulerFactory.create(name, Map.of()).settings());
      settings.forEach((item, value) -> {
        Object before = supported.replace(item, value);
        try {
          SchedulerFactory.create(name, supported);
        } catch (RutileException | IllegalArgumentException | ClassCastException invalid) {
          supported.replace(item, before);
          warnings.add(
              "scheduler " + name + " keeps " + item + " = " + before + " instead of " + value);
        }
      });
      return supported;
    }
  }

  private void translateConfig(ByteString value) {
    Map<String, Object> stored = parse("the settings", value);
    if (stored == null) {
      return;
    }
    if (stored.get("schedule") instanceof Map<?, ?> schedule
        && schedule.get("store-limit") instanceof Map<?, ?> limits) {
      // TiKV's PD lists its default limit for every store. Stored as "15", that default counts as
      // no explicit limit.
      limits.forEach((store, limit) -> {
        if (limit instanceof Map<?, ?> pair) {
          put(
              paths.storeLimit(Long.parseLong(String.valueOf(store))),
              pair.get("add-peer") + " " + pair.get("remove-peer"));
        }
      });
    }
    translateSchedulerList(stored);
    // The cluster's tools may refuse a version other than the one that they have worked with.
    ReleaseVersion version = ReleaseVersion.parse(String.valueOf(stored.get("cluster-version")));
    if (version != null
        && MixedCluster.isKnown(version.toString())
        && !version.equals(ReleaseVersion.CURRENT)) {
      put(paths.reportedVersion(), version.toString());
    }
    Map<String, Object> known = new LinkedHashMap<>();
    for (String section : List.of("schedule", "replication", "pd-server", "replication-mode")) {
      if (stored.get(section) instanceof Map<?, ?> items) {
        known.putAll(ConfigStore.selectValidItems(PdConfig.DEFAULT, section, items, warnings::add));
      }
    }
    put(paths.config(), JSON.writeValueAsString(known));
  }

  /**
   * Translates the removed default schedulers and the reject-leader labels, which the old PD lists
   * in its main config.
   */
  private void translateSchedulerList(Map<String, Object> stored) {
    if (stored.get("schedule") instanceof Map<?, ?> schedule
        && schedule.get("schedulers-v2") instanceof List<?> schedulers) {
      for (Object entry : schedulers) {
        if (entry instanceof Map<?, ?> scheduler && Boolean.TRUE.equals(scheduler.get("disable"))) {
          schedulerOverrides.put(
              schedulerName(String.valueOf(scheduler.get("type"))), SchedulerTable.REMOVED);
        }
      }
    }
    if (stored.get("label-property") instanceof Map<?, ?> properties
        && properties.get(LabelScheduler.REJECT_LEADER) instanceof List<?> labels
        && !labels.isEmpty()) {
      schedulerOverrides.put(LabelScheduler.NAME, Map.of(LabelScheduler.REJECT_LEADER, labels));
    }
  }

  private static String schedulerName(String type) {
    return (type.equals("hot-region") ? "balance-hot-region" : type) + "-scheduler";
  }

  private @Nullable Map<String, Object> parse(String subject, ByteString value) {
    try {
      return JSON.readValue(value.toByteArray(), MAP);
    } catch (JacksonException e) {
      warnings.add(subject + " cannot be read and was not taken over");
      return null;
    }
  }
}
