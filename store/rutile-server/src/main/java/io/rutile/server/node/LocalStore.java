package io.rutile.server.node;

import io.rutile.base.thread.Fatal;
import io.rutile.engine.rocks.ffi.ExitHandler;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.Machine;
import io.rutile.server.config.TikvConfig;
import java.nio.file.Path;
import java.util.Map;

/**
 * Builds a store of a local cluster: the playground, {@code rutile-test} or {@code
 * rutile-embedded}. By default it has small caches and listens on free loopback ports. Not
 * thread-safe.
 */
public final class LocalStore {
  public static final String HOST = "127.0.0.1";

  private final Map<String, String> items = TikvConfig.sharedMachine();

  public LocalStore(Path dataDir) {
    set("storage.data-dir", dataDir.toString());
    set("server.addr", HOST + ":0");
    set("server.status-addr", HOST + ":0");
    // The stores of a local cluster stop together, so none can take over the leaders.
    set("server.graceful-shutdown-timeout", "1s");
  }

  /** Sets PD's endpoints, separated by commas. */
  public LocalStore pd(String endpoints) {
    return set("pd.endpoints", endpoints);
  }

  /** Sets a key of the configuration file. */
  public LocalStore set(String key, String value) {
    items.put(key, value);
    return this;
  }

  public LocalStore setAll(Map<String, String> settings) {
    items.putAll(settings);
    return this;
  }

  /** The settings so far, to pass to a child process. */
  public Map<String, String> items() {
    return Map.copyOf(items);
  }

  public TikvConfig config() {
    return TikvConfig.load(null, items, Machine.current());
  }

  /** Keeps stores from affecting how this process exits, unless one is still open at shutdown. */
  public static void markProcessEmbedded() {
    ExitHandler.markEmbedded();
  }

  /** Starts the store inside an application's JVM, without changing its log level. */
  public StoreNode startEmbedded(Fatal fatal) {
    return StoreNode.start(new LiveConfig(config(), null, _ -> {}), fatal);
  }
}
