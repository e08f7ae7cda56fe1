package io.rutile.server.config;

import io.rutile.base.config.ConfigException;
import io.rutile.base.config.ConfigFile;
import io.rutile.base.config.ConfigItem;
import io.rutile.base.config.ConfigMapper;
import io.rutile.base.config.Draft;
import io.rutile.base.log.Redaction;
import io.rutile.server.status.OnlineConfig;
import io.rutile.store.settings.RaftstoreConfig.Split;
import io.rutile.store.settings.RegionLimits;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The configuration of a running store. Only settings that are declared as online can change; a
 * change to any other setting is rejected, since it would have no effect. To make a setting
 * changeable, a module declares it as online in its section and registers a listener with {@link
 * #onChange}.
 *
 * <p>Changes are serialized, and readers never see a partial change.
 */
public final class LiveConfig implements OnlineConfig {
  private static final Logger LOG = LoggerFactory.getLogger(LiveConfig.class);

  private final ConfigMapper<TikvConfig> mapper = TikvConfig.mapper();
  private final @Nullable Path file;
  private final List<Consumer<TikvConfig>> listeners = new CopyOnWriteArrayList<>();
  private final Consumer<String> logLevel;
  private volatile TikvConfig current;

  /**
   * @param initial the result of {@link TikvConfig#load}
   * @param file where changes are saved; null if the store was started without a file
   * @param logLevel applies {@code log.level}; the process that owns the log passes {@code
   *     Logging::setLevel}
   */
  public LiveConfig(TikvConfig initial, @Nullable Path file, Consumer<String> logLevel) {
    this.current = initial;
    this.file = file;
    this.logLevel = logLevel;
    onChange(config -> {
      logLevel.accept(config.log().level());
      Redaction.set(Redaction.Mode.of(config.security().redactInfoLog()));
    });
  }

  /** A copy of the current settings, for a store that restarts in this process. */
  public LiveConfig withoutListeners() {
    return new LiveConfig(current, file, logLevel);
  }

  public TikvConfig current() {
    return current;
  }

  /** The settings that differ from their defaults, with their values. */
  public Map<String, @Nullable Object> nonDefaultValues() {
    Map<String, @Nullable Object> values = mapper.values(current);
    values.keySet().retainAll(mapper.changedKeys(current, mapper.defaults()));
    return values;
  }

  @Override
  public List<ConfigItem> items() {
    return mapper.items();
  }

  @Override
  public Map<String, @Nullable Object> values() {
    return mapper.values(current);
  }

  @Override
  public Map<String, @Nullable Object> defaults() {
    return mapper.values(mapper.defaults());
  }

  /** Adds a listener, which gets the whole configuration after a change, on the changing thread. */
  public void onChange(Consumer<TikvConfig> listener) {
    listeners.add(listener);
  }

  @Override
  public Object tree() {
    return mapper.tree(current);
  }

  @Override
  public synchronized void change(Map<String, String> requested, boolean persist) {
    TikvConfig before = current;
    Map<String, String> items = withRegionLimits(before, requested);
    TikvConfig changed = mapper.change(before, items);
    publish(changed);
    boolean saved = false;
    try {
      if (persist && file != null) {
        save(file, changed, items.keySet());
        saved = true;
      }
    } finally {
      log(before, changed, saved);
    }
  }

  /**
   * Saves the changed keys to the file. As in TiKV, a change stays in effect even if it cannot be
   * saved, because TiDB Operator mounts the file read-only.
   */
  private void save(Path target, TikvConfig changed, Set<String> keys) {
    Map<String, String> lines = new LinkedHashMap<>();
    keys.forEach(key -> lines.put(key, mapper.toToml(changed, key)));
    try {
      ConfigFile.set(target, lines, this::requireLoadable);
    } catch (ConfigException e) {
      throw new ConfigException(
          e.getMessage() + "; the change is in effect, but only until the next restart");
    }
  }

  /**
   * Validates the new file contents, which may differ from the running settings after an edit or an
   * unsaved change.
   */
  private void requireLoadable(String text) {
    Draft<TikvConfig> draft = mapper.parse(String.valueOf(file), text, _ -> {});
    RegionLimits.checkSplitWithinMax(
        TikvConfig.withRegionLimits(draft).config().raftstore().split());
  }

  /** Adds the region limits that must grow with the requested changes. */
  private Map<String, String> withRegionLimits(TikvConfig before, Map<String, String> requested) {
    Map<String, String> items = new LinkedHashMap<>(requested);
    Split changed = mapper.change(before, requested).raftstore().split();
    RegionLimits.adjustedMaxima(before.raftstore().split(), changed).forEach(items::putIfAbsent);
    return items;
  }

  private void log(TikvConfig before, TikvConfig after, boolean persisted) {
    Map<String, @Nullable Object> oldValues = mapper.values(before);
    Map<String, @Nullable Object> newValues = mapper.values(after);
    for (String key : mapper.changedKeys(before, after)) {
      LOG.atInfo()
          .addKeyValue("item", key)
          .addKeyValue("from", oldValues.get(key))
          .addKeyValue("to", newValues.get(key))
          .log(persisted ? "setting changed" : "setting changed until the next restart");
    }
  }

  /**
   * Applies the file's values to the online settings. Other settings keep their startup values, as
   * do derived settings that the file does not set.
   */
  @Override
  public synchronized void reload() {
    if (file == null) {
      throw new ConfigException("the store was started without a configuration file");
    }
    Draft<TikvConfig> fromFile = TikvConfig.withRegionLimits(mapper.read(file));
    Set<String> online =
        mapper.items().stream()
            .filter(item -> item.online())
            .map(item -> item.key())
            .collect(Collectors.toCollection(TreeSet::new));
    Map<String, @Nullable Object> values = mapper.values(fromFile.config());
    Map<String, String> changes = new LinkedHashMap<>();
    for (String key : mapper.changedKeys(current, fromFile.config())) {
      if (online.contains(key) && !fromFile.pendingKeys().contains(key)) {
        changes.put(key, String.valueOf(values.get(key)));
      }
    }
    TikvConfig before = current;
    publish(mapper.change(before, changes));
    log(before, current, true);
  }

  /** Notifies all listeners. If one rejects the change, all get the previous configuration back. */
  private void publish(TikvConfig changed) {
    RegionLimits.checkSplitWithinMax(changed.raftstore().split());
    TikvConfig before = current;
    current = changed;
    try {
      listeners.forEach(listener -> listener.accept(changed));
    } catch (RuntimeException e) {
      current = before;
      listeners.forEach(listener -> listener.accept(before));
      throw e;
    }
  }
}
