package io.rutile.pd.config;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.meta.MetaKv;
import io.rutile.pd.meta.MetaPaths;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * The settings: those of the start, with the stored changes over them, and over those the ones that
 * hold for a while only. A change is checked by rules and guard, made durable as PD's JSON,
 * published, and told to the listener, in this order and one at a time; callers are virtual
 * threads.
 */
public final class ConfigStore {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final TypeReference<Map<String, Object>> MAP = new TypeReference<>() {};

  private final Clock clock;
  private final MetaKv meta;
  private final MetaPaths paths;
  private final ReentrantLock lock = new ReentrantLock();
  private final boolean gcOnAtStart;
  private volatile PdConfig current;
  private volatile TemporaryConfig temporary;
  private volatile BiConsumer<PdConfig, PdConfig> guard = (before, after) -> {};
  private volatile Consumer<PdConfig> listener = config -> {};

  /**
   * Loads what is stored.
   *
   * @param initial the settings of the start
   */
  public ConfigStore(Clock clock, MetaKv meta, MetaPaths paths, PdConfig initial) {
    this.clock = clock;
    this.meta = meta;
    this.paths = paths;
    this.gcOnAtStart = initial.gc().isOn();
    this.current = merged(initial);
    this.temporary = TemporaryConfig.parse(meta.get(paths.temporaryConfig()));
  }

  /** A member of an earlier release cannot lead with a section that it does not know. */
  private byte[] stored(PdConfig config) {
    Map<String, Object> sections = new LinkedHashMap<>(config.toMap());
    if (!config.gc().isOn() && !gcOnAtStart) {
      sections.remove("gc");
    }
    return JSON.writeValueAsBytes(sections);
  }

  private PdConfig merged(PdConfig initial) {
    byte[] stored = meta.get(paths.config());
    if (stored == null) {
      return initial;
    }
    try {
      return initial.with(JSON.readValue(stored, MAP));
    } catch (JacksonException | ConfigException e) {
      throw new CorruptionException("PD:json:ErrJSONUnmarshal", "stored configuration", e);
    }
  }

  /**
   * The items of a section that another PD stored and that can be settings here. Some are right
   * only beside others, so what does not fit is tried again after each one that does.
   *
   * @param left is told what cannot, in a sentence
   */
  public static Map<String, Object> usable(
      PdConfig initial, String section, Map<?, ?> items, Consumer<String> left) {
    Map<String, Object> open = new LinkedHashMap<>();
    ConfigItems.flatten(section, items, open);
    Map<String, Object> usable = new LinkedHashMap<>();
    boolean progress = true;
    while (progress) {
      progress =
          open.entrySet()
              .removeIf(item -> fits(initial, usable, Map.of(item.getKey(), item.getValue())));
    }
    open.forEach((item, value) ->
        left.accept("the setting " + item + " = " + value + " has no effect in Rutile"));
    return usable;
  }

  private static boolean fits(
      PdConfig initial, Map<String, Object> usable, Map<String, Object> change) {
    Map<String, Object> together = new LinkedHashMap<>(usable);
    together.putAll(change);
    try {
      initial.with(together);
      if (!ConfigItems.resolve(change).isEmpty()) {
        usable.putAll(change);
      }
      return true;
    } catch (ConfigException e) {
      return false;
    }
  }

  /** What an administrator set for good. Any thread. */
  public PdConfig current() {
    return current;
  }

  /** What holds at present. Any thread. */
  public PdConfig inForce() {
    return temporary.over(current);
  }

  /**
   * May refuse a change, given the settings before and after it, by throwing; called before the
   * change is made durable, on the changing thread.
   */
  public void guard(BiConsumer<PdConfig, PdConfig> judge) {
    this.guard = judge;
  }

  /** Hears what is in force from now on, on the changing thread. */
  public void onChange(Consumer<PdConfig> hearer) {
    this.listener = hearer;
  }

  /**
   * Changes some items. Keys may be nested maps or dotted: {@code schedule.leader-schedule-limit};
   * a bare item name means the section that has it.
   *
   * @throws ConfigException when one is unknown, wrong or set for a while; nothing changed then
   */
  public void change(Map<String, ?> changes) {
    lock.lock();
    try {
      ConfigItems.resolve(changes).keySet().forEach(temporary::checkFree);
      PdConfig changed = current.with(changes);
      guard.accept(current, changed);
      meta.limitedAbove(MetaKv.DOCUMENT_BYTES).put(paths.config(), stored(changed));
      current = changed;
      listener.accept(inForce());
    } finally {
      lock.unlock();
    }
  }

  /** Takes over values that are durable elsewhere. No other change runs during {@code source}. */
  public void adopt(UnaryOperator<PdConfig> source) {
    lock.lock();
    try {
      PdConfig changed = source.apply(current);
      if (!changed.equals(current)) {
        current = changed;
        listener.accept(inForce());
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Lets some items hold for a while only.
   *
   * @param seconds how long; 0 ends what was set so before
   * @throws ConfigException when one cannot be set so, or is wrong; nothing changed then
   */
  public void changeFor(Map<String, ?> changes, long seconds) {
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

  /** Drops what held for a while and no longer does. Called every now and then. */
  public void expire() {
    lock.lock();
    try {
      TemporaryConfig left = temporary.at(clock.wallMillis());
      if (left != temporary) {
        setTemporary(left);
      }
    } finally {
      lock.unlock();
    }
  }

  private void setTemporary(TemporaryConfig changed) {
    changed.over(current);
    meta.limitedAbove(MetaKv.DOCUMENT_BYTES).put(paths.temporaryConfig(), changed.toJson());
    temporary = changed;
    listener.accept(inForce());
  }
}
