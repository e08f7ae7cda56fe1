package io.rutile.pd.schedule;

import io.rutile.base.error.CorruptionException;
import io.rutile.meta.MetaKv;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.schedule.schedulers.BalanceRangeScheduler;
import io.rutile.pd.schedule.schedulers.KeyRanges;
import io.rutile.pd.schedule.schedulers.LabelScheduler;
import io.rutile.pd.schedule.schedulers.ScatterRangeScheduler;
import io.rutile.pd.schedule.schedulers.Scheduler;
import io.rutile.pd.schedule.schedulers.SchedulerException;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.mvccpb.KeyValue;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * The registry of schedulers and their settings. Each change except a pause is persisted before it
 * is applied to the {@link SchedulingCoordinator} on the cluster loop. Virtual threads make changes
 * one at a time, under a lock.
 *
 * <p>A default scheduler runs unless it is stored as removed. Any other scheduler runs only if it
 * is stored.
 */
public final class SchedulerTable {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final TypeReference<Map<String, Object>> OBJECT = new TypeReference<>() {};

  /** The stored value of a default scheduler that was removed. */
  public static final Map<String, Object> REMOVED = Map.of("disable", true);

  private static final String STORES = "store-id-ranges";

  private final MetaKv meta;
  private final MetaPaths paths;
  private final Consumer<Consumer<SchedulingCoordinator>> onLoop;
  private final ReentrantLock lock = new ReentrantLock();
  private final Map<String, Map<String, Object>> settings = new TreeMap<>();

  /** {@code onLoop} runs work with the coordinator on the cluster loop, and waits for it. */
  public SchedulerTable(
      MetaKv meta, MetaPaths paths, Consumer<Consumer<SchedulingCoordinator>> onLoop) {
    this.meta = meta;
    this.paths = paths;
    this.onLoop = onLoop;
    SchedulerFactory.DEFAULTS.forEach(name -> settings.put(name, Map.of()));
    for (KeyValue pair : meta.scanPrefix(paths.schedulerPrefix())) {
      String name = pair.getKey().toStringUtf8().substring(paths.schedulerPrefix().length());
      Map<String, Object> stored = parse(pair);
      if (stored.equals(REMOVED)) {
        settings.remove(name);
      } else {
        settings.put(name, stored);
      }
    }
  }

  private static Map<String, Object> parse(KeyValue pair) {
    try {
      return JSON.readValue(pair.getValue().toByteArray(), OBJECT);
    } catch (JacksonException e) {
      throw new CorruptionException(
          "PD:json:ErrJSONUnmarshal", "value of " + pair.getKey().toStringUtf8(), e);
    }
  }

  /** The schedulers as loaded, before any change. */
  public List<Scheduler> initial() {
    List<Scheduler> schedulers = new ArrayList<>();
    settings.forEach((name, schedulerSettings) ->
        schedulers.add(SchedulerFactory.create(name, schedulerSettings)));
    return schedulers;
  }

  /**
   * Adds a scheduler, or adds or updates a store of a per-store scheduler.
   *
   * @param storeId the store, or 0 for none
   * @param ranges the keys that it applies to
   * @throws SchedulerException if it already exists, needs a store, or does not support key ranges
   */
  public void add(String name, long storeId, KeyRanges ranges) {
    lock.lock();
    try {
      Map<String, Object> current = settings.get(name);
      Map<String, Object> newSettings = Map.of();
      if (SchedulerFactory.hasStores(name)) {
        if (storeId == 0) {
          throw new SchedulerException("store_id of " + name + " is missing");
        }
        newSettings =
            SchedulerFactory.withStore(current == null ? Map.of() : current, storeId, ranges);
      } else if (!ranges.equals(KeyRanges.ALL)) {
        if (!SchedulerFactory.hasRanges(name)) {
          throw new SchedulerException(name + " does not support key ranges");
        }
        newSettings = SchedulerFactory.settingsForRanges(ranges);
      }
      checkConflict(name);
      if (current != null && !SchedulerFactory.hasStores(name)) {
        throw new SchedulerException("scheduler already exists: " + name);
      }
      save(name, newSettings);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Adds a scheduler that requires settings.
   *
   * @throws SchedulerException if it already exists, or the settings are invalid
   */
  public void addWithSettings(String name, Map<String, ?> items) {
    lock.lock();
    try {
      if (settings.containsKey(name)) {
        throw new SchedulerException("scheduler already exists: " + name);
      }
      checkConflict(name);
      save(name, SchedulerFactory.create(name, items).settings());
    } finally {
      lock.unlock();
    }
  }

  private void checkConflict(String name) {
    String conflicting = SchedulerFactory.conflicting(name);
    if (conflicting != null && settings.containsKey(conflicting)) {
      throw new SchedulerException(conflicting + " is running, please remove it first");
    }
  }

  /**
   * Adds a scheduler that spreads one key range over the stores.
   *
   * @throws SchedulerException if the range name is in use
   */
  public void addForRange(String rangeName, KeyRanges ranges) {
    lock.lock();
    try {
      String name = ScatterRangeScheduler.name(rangeName);
      if (settings.containsKey(name)) {
        throw new SchedulerException("scheduler already exists: " + name);
      }
      save(name, ScatterRangeScheduler.settings(rangeName, ranges));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Adds a balance-range job, creating the scheduler if necessary.
   *
   * @throws SchedulerException if the job is invalid, or an unfinished job has its alias
   */
  public void addRangeJob(Map<String, ?> request, KeyRanges ranges, Instant now) {
    changeRangeJobs(current -> BalanceRangeScheduler.withJob(current, request, ranges, now));
  }

  /**
   * Cancels a balance-range job.
   *
   * @throws SchedulerException if it does not exist or has ended
   */
  public void cancelRangeJob(long id, Instant now) {
    changeRangeJobs(current -> BalanceRangeScheduler.withoutJob(current, id, now));
  }

  private void changeRangeJobs(UnaryOperator<Map<String, Object>> change) {
    lock.lock();
    try {
      String name = BalanceRangeScheduler.NAME;
      save(name, change.apply(settings.getOrDefault(name, Map.of())));
    } finally {
      lock.unlock();
    }
  }

  /** Periodically persists the schedulers' changed state, for the next PD leader to resume from. */
  public void persistState(long wallMillis) {
    lock.lock();
    try {
      Map<String, Map<String, Object>> changedSettings = new TreeMap<>();
      onLoop.accept(coordinator -> {
        for (SchedulerRun run : coordinator.runs()) {
          Map<String, Object> next = run.scheduler().changedSettings(wallMillis);
          if (next != null) {
            changedSettings.put(run.name(), next);
          }
        }
      });
      changedSettings.forEach((name, next) -> save(meta.exempt(), name, next));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Changes a scheduler's settings.
   *
   * @throws SchedulerException if it does not exist, or an item is unknown or invalid
   */
  public void configure(String name, Map<String, ?> items) {
    lock.lock();
    try {
      Map<String, Object> current = settings.get(name);
      if (current == null) {
        throw SchedulerException.notFound(name);
      }
      Map<String, Object> newSettings =
          new LinkedHashMap<>(SchedulerFactory.create(name, current).settings());
      items.forEach((item, value) -> {
        if (newSettings.replace(item, value) == null) {
          throw new SchedulerException("config item " + item + " of " + name + " not found");
        }
      });
      save(name, SchedulerFactory.create(name, newSettings).settings());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Persists and installs a scheduler. The space quota applies only to very large settings, and to
   * scatter-range schedulers, whose number is unbounded. An evict-leader scheduler can therefore be
   * added even if PD is out of space.
   */
  private void save(String name, Map<String, Object> newSettings) {
    boolean perRange = name.startsWith(ScatterRangeScheduler.name(""));
    save(perRange ? meta : meta.exemptUpTo(MetaKv.MAX_DOCUMENT_BYTES), name, newSettings);
  }

  private void save(MetaKv target, String name, Map<String, Object> newSettings) {
    Scheduler scheduler = SchedulerFactory.create(name, newSettings);
    target.put(paths.schedulerPrefix() + name, JSON.writeValueAsBytes(newSettings));
    settings.put(name, newSettings);
    onLoop.accept(coordinator -> coordinator.install(scheduler));
  }

  /**
   * Removes a scheduler, or one of its stores if the name ends with the store's ID.
   *
   * @throws SchedulerException if it does not exist
   */
  public void remove(String name) {
    lock.lock();
    try {
      if (settings.containsKey(name)) {
        drop(name);
        return;
      }
      int dash = name.lastIndexOf('-');
      String baseName = dash < 0 ? "" : name.substring(0, dash);
      Map<String, Object> current = settings.get(baseName);
      if (current == null
          || !SchedulerFactory.hasStores(baseName)
          || !(current.get(STORES) instanceof Map<?, ?> stores)
          || !stores.containsKey(name.substring(dash + 1))) {
        throw SchedulerException.notFound(name);
      }
      if (stores.size() == 1) {
        drop(baseName);
      } else {
        long store = Long.parseLong(name.substring(dash + 1));
        save(baseName, SchedulerFactory.withoutStore(current, store));
      }
    } finally {
      lock.unlock();
    }
  }

  private void drop(String name) {
    if (SchedulerFactory.DEFAULTS.contains(name)) {
      meta.exempt().put(paths.schedulerPrefix() + name, JSON.writeValueAsBytes(REMOVED));
    } else {
      meta.delete(paths.schedulerPrefix() + name);
    }
    settings.remove(name);
    onLoop.accept(coordinator -> coordinator.uninstall(name));
  }

  /** A scheduler's settings including defaults, or null if it does not exist. */
  public @Nullable Map<String, Object> settings(String name) {
    lock.lock();
    try {
      Map<String, Object> current = settings.get(name);
      return current == null ? null : SchedulerFactory.create(name, current).settings();
    } finally {
      lock.unlock();
    }
  }

  public List<String> names() {
    lock.lock();
    try {
      return List.copyOf(settings.keySet());
    } finally {
      lock.unlock();
    }
  }

  /** The reject-leader labels. The label scheduler exists while there are any. */
  public List<Map<String, String>> rejectLeaderLabels() {
    Map<String, Object> current = settings(LabelScheduler.NAME);
    List<Map<String, String>> labels = new ArrayList<>();
    if (current != null && current.get(LabelScheduler.REJECT_LEADER) instanceof List<?> pairs) {
      for (Object pair : pairs) {
        if (pair instanceof Map<?, ?> label) {
          Map<String, String> entry = new LinkedHashMap<>();
          entry.put("key", String.valueOf(label.get("key")));
          entry.put("value", String.valueOf(label.get("value")));
          labels.add(entry);
        }
      }
    }
    return labels;
  }

  public void setRejectLeaderLabel(String key, String value, boolean rejected) {
    lock.lock();
    try {
      List<Map<String, String>> labels = rejectLeaderLabels();
      Map<String, String> label = new LinkedHashMap<>();
      label.put("key", key);
      label.put("value", value);
      labels.remove(label);
      if (rejected) {
        labels.add(label);
      }
      if (!labels.isEmpty()) {
        save(LabelScheduler.NAME, Map.of(LabelScheduler.REJECT_LEADER, labels));
      } else if (settings.containsKey(LabelScheduler.NAME)) {
        drop(LabelScheduler.NAME);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Pauses the named scheduler, or {@code all}. 0 seconds resumes it. */
  public void pause(String name, long seconds) {
    lock.lock();
    try {
      if (!name.equals("all") && !settings.containsKey(name)) {
        throw SchedulerException.notFound(name);
      }
      onLoop.accept(coordinator -> coordinator.pause(name, seconds));
    } finally {
      lock.unlock();
    }
  }
}
