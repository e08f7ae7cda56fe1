package io.rutile.pd.config;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.meta.MetaKv;
import io.rutile.pd.meta.MetaPaths;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * The cluster's settings, in three layers: the startup values, the persisted changes, and temporary
 * (TTL) overrides. A change is validated, checked by the {@linkplain #setGuard guard}, persisted as
 * JSON, published and passed to the listener, in this order and one at a time. Callers are virtual
 * threads.
 */
public final class ConfigStore {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final TypeReference<Map<String, Object>> MAP = new TypeReference<>() {};

  /** The items that each member reads once, from its own startup settings. */
  private static final List<String> STARTUP_ONLY_ITEMS =
      List.of("tso-save-interval", "tso-update-physical-interval");

  private final Clock clock;
  private final MetaKv meta;
  private final MetaPaths paths;
  private final ReentrantLock lock = new ReentrantLock();
  private final boolean gcEnabledAtStartup;
  private volatile PdConfig current;
  private volatile TemporaryConfig temporary;
  private volatile BiConsumer<PdConfig, PdConfig> guard = (before, after) -> {};
  private volatile Consumer<PdConfig> listener = config -> {};

  /** Loads the persisted settings on top of {@code initial}, the startup settings. */
  public ConfigStore(Clock clock, MetaKv meta, MetaPaths paths, PdConfig initial) {
    this.clock = clock;
    this.meta = meta;
    this.paths = paths;
    this.gcEnabledAtStartup = initial.gc().isOn();
    this.current = loadMerged(initial);
    this.temporary = TemporaryConfig.parse(meta.get(paths.temporaryConfig()));
  }

  /**
   * Serializes the settings. Omits the {@code gc} section if it is unused, because a member of an
   * earlier release cannot become leader if the stored settings have an unknown section.
   */
  private byte[] serialize(PdConfig config) {
    Map<String, Object> sections = new LinkedHashMap<>(config.toMap());
    if (!config.gc().isOn() && !gcEnabledAtStartup) {
      sections.remove("gc");
    }
    return JSON.writeValueAsBytes(sections);
  }

  private PdConfig loadMerged(PdConfig initial) {
    byte[] stored = meta.get(paths.config());
    if (stored == null) {
      return initial;
    }
    try {
      Map<String, Object> persisted = JSON.readValue(stored, MAP);
      persisted.keySet().removeAll(STARTUP_ONLY_ITEMS);
      return initial.with(persisted);
    } catch (JacksonException | ConfigException e) {
      throw new CorruptionException("PD:json:ErrJSONUnmarshal", "stored configuration", e);
    }
  }

  /**
   * Selects the items of a section imported from another PD that are valid here. Some are valid
   * only in combination, so rejected items are retried until no more are accepted.
   *
   * @param warnings receives a warning for each rejected item
   */
  public static Map<String, Object> selectValidItems(
      PdConfig initial, String section, Map<?, ?> items, Consumer<String> warnings) {
    Map<String, Object> pending = new LinkedHashMap<>();
    ConfigItems.flatten(section, items, pending);
    Map<String, Object> accepted = new LinkedHashMap<>();
    boolean progress = true;
    while (progress) {
      progress =
          pending
              .entrySet()
              .removeIf(
                  item -> tryAccept(initial, accepted, Map.of(item.getKey(), item.getValue())));
    }
    pending.forEach((item, value) ->
        warnings.accept("the setting " + item + " = " + value + " has no effect in Rutile"));
    return accepted;
  }

  private static boolean tryAccept(
      PdConfig initial, Map<String, Object> accepted, Map<String, Object> change) {
    Map<String, Object> combined = new LinkedHashMap<>(accepted);
    combined.putAll(change);
    try {
      initial.with(combined);
      if (!ConfigItems.resolve(change).isEmpty()) {
        accepted.putAll(change);
      }
      return true;
    } catch (ConfigException e) {
      return false;
    }
  }

  /** The settings without temporary overrides. Thread-safe. */
  public PdConfig current() {
    return current;
  }

  /** The effective settings, including temporary overrides. Thread-safe. */
  public PdConfig effective() {
    return temporary.applyTo(current);
  }

  /**
   * Sets a check that receives the old and new settings, and throws to reject the change. It runs
   * on the changing thread, before the change is persisted.
   */
  public void setGuard(BiConsumer<PdConfig, PdConfig> check) {
    this.guard = check;
  }

  /** Sets a listener for the effective settings. It runs on the changing thread. */
  public void onChange(Consumer<PdConfig> listener) {
    this.listener = listener;
  }

  /**
   * Changes items, all or none. Keys may be nested maps, dotted ({@code
   * schedule.leader-schedule-limit}) or unqualified.
   *
   * @throws ConfigException if an item is unknown, invalid, startup-only or temporarily overridden
   */
  public void change(Map<String, ?> changes) {
    lock.lock();
    try {
      ConfigItems.resolve(changes).keySet().forEach(temporary::checkNotOverridden);
      PdConfig changed = current.with(changes);
      checkStartupOnlyItems(current.toMap(), changed.toMap());
      guard.accept(current, changed);
      meta.exemptUpTo(MetaKv.MAX_DOCUMENT_BYTES).put(paths.config(), serialize(changed));
      current = changed;
      listener.accept(effective());
    } finally {
      lock.unlock();
    }
  }

  /** Whether the item with this dotted key can be changed without a restart. */
  public static boolean isOnline(String key) {
    return !STARTUP_ONLY_ITEMS.contains(key);
  }

  private static void checkStartupOnlyItems(Map<String, Object> before, Map<String, Object> after) {
    for (String item : STARTUP_ONLY_ITEMS) {
      if (!Objects.equals(before.get(item), after.get(item))) {
        throw new ConfigException(
            item + " cannot be changed online; set it in the config file and restart PD");
      }
    }
  }

  /**
   * Applies {@code source} to the settings without persisting the result, for values that are
   * persisted elsewhere. No other change runs concurrently.
   */
  public void adopt(UnaryOperator<PdConfig> source) {
    lock.lock();
    try {
      PdConfig changed = source.apply(current);
      if (!changed.equals(current)) {
        current = changed;
        listener.accept(effective());
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Overrides items temporarily, all or none.
   *
   * @param seconds the TTL; 0 removes the overrides
   * @throws ConfigException if an item is invalid or does not support a TTL
   */
  public void changeWithTtl(Map<String, ?> changes, long seconds) {
    lock.lock();
    try {
      setTemporary(
          seconds <= 0
              ? temporary.without(changes.keySet())
              : temporary.with(changes, clock.wallMillis() + seconds * 1000));
    } finally {
      lock.unlock();
    }
  }

  /** Removes expired overrides. Called periodically. */
  public void expire() {
    lock.lock();
    try {
      TemporaryConfig unexpired = temporary.withoutExpired(clock.wallMillis());
      if (unexpired != temporary) {
        setTemporary(unexpired);
      }
    } finally {
      lock.unlock();
    }
  }

  private void setTemporary(TemporaryConfig changed) {
    changed.applyTo(current);
    meta.exemptUpTo(MetaKv.MAX_DOCUMENT_BYTES).put(paths.temporaryConfig(), changed.toJson());
    temporary = changed;
    listener.accept(effective());
  }
}
