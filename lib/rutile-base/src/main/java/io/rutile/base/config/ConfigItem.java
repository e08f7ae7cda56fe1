package io.rutile.base.config;

import org.jspecify.annotations.Nullable;

/**
 * The description of a setting in the sample file and the docs.
 *
 * @param key the dotted key, for example {@code raftstore.raft-max-inflight-msgs}
 * @param about a one-sentence description
 * @param allowed a description of the allowed values
 * @param defaultValue the default value in TOML syntax; null if derived from the machine or other
 *     settings
 * @param online whether it can be changed at runtime
 */
public record ConfigItem(
    String key, String about, String allowed, @Nullable String defaultValue, boolean online) {

  static ConfigItem of(Item item) {
    Object initial = item.declared().derived() ? null : item.defaultValue();
    return new ConfigItem(
        item.key(),
        item.declared().about(),
        item.allowed(),
        initial == null ? null : ValueType.toml(initial),
        item.declared().online());
  }

  /** The last part of the key. */
  public String name() {
    return key.substring(key.lastIndexOf('.') + 1);
  }

  /** The key without its last part; empty at the top level. */
  public String section() {
    return section(key);
  }

  static String section(String key) {
    return key.contains(".") ? key.substring(0, key.lastIndexOf('.')) : "";
  }
}
