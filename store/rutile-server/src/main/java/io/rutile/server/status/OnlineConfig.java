package io.rutile.server.status;

import io.rutile.base.config.ConfigItem;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The running configuration, as administrators view and change it. Thread-safe. */
public interface OnlineConfig {
  /** The configuration as a tree of maps, lists and scalars, with TiKV's keys. */
  Object tree();

  /** All settings and their descriptions. */
  List<ConfigItem> items();

  /** The values of all settings by key; null if unset. */
  Map<String, @Nullable Object> values();

  Map<String, @Nullable Object> defaults();

  /**
   * Changes settings online: all of them, or none if one is rejected.
   *
   * @param items dotted key to new value, for example {@code raftstore.raft-max-inflight-msgs}
   * @param persist whether to write them to the configuration file too
   * @throws io.rutile.base.error.RutileException naming the setting that cannot be changed and why
   */
  void change(Map<String, String> items, boolean persist);

  /** Rereads the configuration file and applies its online settings. */
  void reload();
}
