package io.rutile.pd.http;

import io.rutile.proto.resourcemanager.BackgroundSettings;
import io.rutile.proto.resourcemanager.Consumption;
import io.rutile.proto.resourcemanager.GroupMode;
import io.rutile.proto.resourcemanager.KeyspaceIDValue;
import io.rutile.proto.resourcemanager.ResourceGroup;
import io.rutile.proto.resourcemanager.RunawayAction;
import io.rutile.proto.resourcemanager.RunawayRule;
import io.rutile.proto.resourcemanager.RunawaySettings;
import io.rutile.proto.resourcemanager.RunawayWatch;
import io.rutile.proto.resourcemanager.RunawayWatchType;
import io.rutile.proto.resourcemanager.TokenLimitSettings;
import io.rutile.rpc.http.HttpException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The JSON of resource groups in PD's API: enums are numbers, and most zero values are omitted. */
final class ResourceGroupJson {
  private ResourceGroupJson() {}

  static Map<String, Object> write(ResourceGroup group) {
    TokenLimitSettings limits = group.getRUSettings().getRU().getSettings();
    Map<String, Object> settings = new LinkedHashMap<>();
    put(settings, "fill_rate", limits.getFillRate());
    put(settings, "burst_limit", limits.getBurstLimit());
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("name", group.getName());
    json.put("mode", group.getModeValue());
    json.put("r_u_settings", Map.of("r_u", Map.of("settings", settings)));
    json.put("priority", Integer.toUnsignedLong(group.getPriority()));
    if (group.hasRunawaySettings()) {
      json.put("runaway_settings", runaway(group.getRunawaySettings()));
    }
    if (group.hasBackgroundSettings()) {
      BackgroundSettings background = group.getBackgroundSettings();
      Map<String, Object> fields = new LinkedHashMap<>();
      if (background.getJobTypesCount() > 0) {
        fields.put("job_types", List.copyOf(background.getJobTypesList()));
      }
      put(fields, "utilization_limit", background.getUtilizationLimit());
      json.put("background_settings", fields);
    }
    if (group.hasRUStats()) {
      Consumption consumed = group.getRUStats();
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("r_r_u", consumed.getRRU());
      fields.put("w_r_u", consumed.getWRU());
      fields.put("read_bytes", consumed.getReadBytes());
      fields.put("write_bytes", consumed.getWriteBytes());
      fields.put("total_cpu_time_ms", consumed.getTotalCpuTimeMs());
      json.put("ru_consumption", fields);
    }
    return json;
  }

  private static Map<String, Object> runaway(RunawaySettings settings) {
    Map<String, Object> rule = new LinkedHashMap<>();
    put(rule, "exec_elapsed_time_ms", settings.getRule().getExecElapsedTimeMs());
    put(rule, "processed_keys", settings.getRule().getProcessedKeys());
    put(rule, "request_unit", settings.getRule().getRequestUnit());
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("rule", rule);
    put(json, "action", settings.getActionValue());
    if (settings.hasWatch()) {
      Map<String, Object> watch = new LinkedHashMap<>();
      put(watch, "lasting_duration_ms", settings.getWatch().getLastingDurationMs());
      put(watch, "type", settings.getWatch().getTypeValue());
      json.put("watch", watch);
    }
    if (!settings.getSwitchGroupName().isEmpty()) {
      json.put("switch_group_name", settings.getSwitchGroupName());
    }
    return json;
  }

  private static void put(Map<String, Object> json, String name, long value) {
    if (value != 0) {
      json.put(name, value);
    }
  }

  static ResourceGroup read(Map<String, Object> json) {
    ResourceGroup.Builder group =
        ResourceGroup.newBuilder()
            .setName(Body.text(json, "name"))
            .setModeValue((int) number(json, "mode", GroupMode.values().length - 2L))
            .setPriority((int) number(json, "priority", Integer.MAX_VALUE));
    Map<String, Object> limits =
        nestedObject(nestedObject(nestedObject(json, "r_u_settings"), "r_u"), "settings");
    group
        .getRUSettingsBuilder()
        .getRUBuilder()
        .getSettingsBuilder()
        .setFillRate(number(limits, "fill_rate", Long.MAX_VALUE))
        .setBurstLimit(number(limits, "burst_limit", Long.MAX_VALUE));
    if (json.get("background_settings") != null) {
      Map<String, Object> fields = nestedObject(json, "background_settings");
      BackgroundSettings.Builder background = group.getBackgroundSettingsBuilder();
      background.setUtilizationLimit(number(fields, "utilization_limit", 100));
      if (fields.get("job_types") instanceof List<?> jobs) {
        jobs.forEach(job -> background.addJobTypes(String.valueOf(job)));
      }
    }
    if (json.get("runaway_settings") != null) {
      group.setRunawaySettings(readRunaway(nestedObject(json, "runaway_settings")));
    }
    Map<String, Object> keyspace = nestedObject(json, "keyspace_id");
    if (!keyspace.isEmpty()) {
      group.setKeyspaceId(
          KeyspaceIDValue.newBuilder().setValue((int) Body.number(keyspace, "value")));
    }
    return group.build();
  }

  private static RunawaySettings readRunaway(Map<String, Object> json) {
    Map<String, Object> rule = nestedObject(json, "rule");
    RunawaySettings.Builder settings =
        RunawaySettings.newBuilder()
            .setRule(
                RunawayRule.newBuilder()
                    .setExecElapsedTimeMs(number(rule, "exec_elapsed_time_ms", Long.MAX_VALUE))
                    .setProcessedKeys(number(rule, "processed_keys", Long.MAX_VALUE))
                    .setRequestUnit(number(rule, "request_unit", Long.MAX_VALUE)))
            .setActionValue((int) number(json, "action", RunawayAction.values().length - 2L))
            .setSwitchGroupName(String.valueOf(json.getOrDefault("switch_group_name", "")));
    Map<String, Object> watch = nestedObject(json, "watch");
    if (!watch.isEmpty()) {
      settings.setWatch(
          RunawayWatch.newBuilder()
              .setLastingDurationMs(number(watch, "lasting_duration_ms", Long.MAX_VALUE))
              .setTypeValue((int) number(watch, "type", RunawayWatchType.values().length - 2L)));
    }
    return settings.build();
  }

  /** Reads a nested object, which is empty if absent. */
  private static Map<String, Object> nestedObject(Map<String, Object> json, String name) {
    return switch (json.get(name)) {
      case null -> Map.of();
      case Map<?, ?> map -> {
        Map<String, Object> nested = new LinkedHashMap<>();
        map.forEach((key, value) -> {
          if (value != null) {
            nested.put(String.valueOf(key), value);
          }
        });
        yield nested;
      }
      case Object other -> throw new HttpException(400, name + " is not an object: " + other);
    };
  }

  /** Reads an integer, which is 0 if absent. Only burst limits may be negative. */
  private static long number(Map<String, Object> json, String name, long max) {
    Object value = json.getOrDefault(name, 0);
    boolean isInteger = value instanceof Integer || value instanceof Long;
    long number = isInteger ? ((Number) value).longValue() : -1;
    if (!isInteger || number > max || (number < 0 && !name.equals("burst_limit"))) {
      throw new HttpException(400, name + " cannot be " + value);
    }
    return number;
  }
}
