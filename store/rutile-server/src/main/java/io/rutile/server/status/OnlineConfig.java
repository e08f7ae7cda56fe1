package io.rutile.server.status;

import io.rutile.base.config.ConfigItem;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The running configuration as operators see and change it. Safe for use by any thread. */
public interface OnlineConfig {
  /** The configuration as a tree of maps, lists and scalars, by TiKV's keys. */
  Object tree();

  /** What can be set, and what each item does. */
  List<ConfigItem> items();

  /** The values of all items by key; null for what is not set. */
  Map<String, @Nullable Object> values();

  /** The same for a store without a configuration. */
  Map<String, @Nullable Object> defaults();

  /**
   * Changes items while running: all of them, or none when one is refused.
   *
   * @param items dotted key to new value, for example {@code raftstore.raft-max-inflight-msgs}
   * @param persist whether to write them to the configuration file too
   * @throws io.rutile.base.error.RutileException naming the item that cannot be changed and why
   */
  void change(Map<String, String> items, boolean persist);

  /** Reads the configuration file again and applies what may change while running. */
  void reload();
}
