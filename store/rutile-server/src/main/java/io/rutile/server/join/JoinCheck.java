package io.rutile.server.join;

import io.rutile.base.release.ClusterStore;
import io.rutile.base.release.MixedCluster;
import io.rutile.base.release.ReleaseVersion;
import io.rutile.base.release.StoreProgram;
import io.rutile.base.text.Causes;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.metapb.StoreState;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.store.settings.RaftstoreConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a new store is compatible with a cluster's existing stores. It runs before the store
 * registers, because PD then moves regions to it, and a peer that cannot work there would stall its
 * region. Used by one thread.
 */
public final class JoinCheck {
  private static final Logger LOG = LoggerFactory.getLogger(JoinCheck.class);

  private final List<Store> stores;
  private final @Nullable TlsIdentity tls;
  private final List<String> unreachable = new ArrayList<>();
  private @Nullable Map<Long, TikvSettings> tikvSettings;

  /** Takes all stores that PD lists, and the client identity, which is null without TLS. */
  public JoinCheck(List<Store> stores, @Nullable TlsIdentity tls) {
    this.stores =
        stores.stream().filter(store -> store.getState() != StoreState.Tombstone).toList();
    this.tls = tls;
  }

  /** Returns the program and release that a store runs. */
  public static ClusterStore describe(Store store) {
    String engine = "";
    for (StoreLabel label : store.getLabelsList()) {
      engine = label.getKey().equals("engine") ? label.getValue() : engine;
    }
    return new ClusterStore(
        "store " + store.getId() + " at " + store.getAddress(),
        StoreProgram.of(store.getGitHash(), engine),
        store.getVersion());
  }

  /** Whether some store runs TiKV. */
  public boolean isMixed() {
    return !tikvStores().isEmpty();
  }

  private List<Store> tikvStores() {
    return stores.stream().filter(store -> describe(store).program() == StoreProgram.TIKV).toList();
  }

  /** Returns the API version of the first store that responds, whether it runs Rutile or TiKV. */
  public Optional<APIVersion> apiVersion() {
    for (Store store : stores) {
      try {
        if (describe(store).program() != StoreProgram.TIFLASH) {
          return Optional.of(TikvSettings.read(store.getStatusAddress(), tls).api());
        }
      } catch (IOException e) {
        LOG.atWarn()
            .addKeyValue("store_id", store.getId())
            .addKeyValue("error", Causes.describe(e))
            .log("failed to read a store's API version from its status port");
      }
    }
    return Optional.empty();
  }

  /** Whether the cluster has no store but this one. */
  public boolean isOnlyStore(long storeId) {
    return stores.stream().allMatch(store -> store.getId() == storeId);
  }

  /** Fetches the settings of all TiKV stores on the first call, and caches them. */
  private Map<Long, TikvSettings> tikvSettings() {
    Map<Long, TikvSettings> cached = tikvSettings;
    if (cached == null) {
      cached = new LinkedHashMap<>();
      for (Store store : tikvStores()) {
        try {
          cached.put(store.getId(), TikvSettings.read(store.getStatusAddress(), tls));
        } catch (IOException e) {
          unreachable.add(
              "store "
                  + store.getId()
                  + " at \""
                  + store.getStatusAddress()
                  + "\": "
                  + Causes.describe(e));
        }
      }
      tikvSettings = cached;
    }
    return cached;
  }

  /**
   * Returns the incompatibilities that remain if a new store adopts the TiKV stores' settings.
   *
   * @param advice receives the settings that the new store needs
   */
  public List<String> unavoidableIncompatibilities(List<String> advice) {
    SharedSettings defaults = SharedSettings.of(APIVersion.V1, RaftstoreConfig.defaults());
    LeaderTiming timing =
        tikvSettings().values().stream()
            .findFirst()
            .map(TikvSettings::timing)
            .orElse(defaults.timing());
    SharedSettings bestSettings = defaults;
    List<String> fewestIncompatibilities = null;
    for (String method : List.of("mvcc", "raw")) {
      for (APIVersion api : List.of(APIVersion.V1, APIVersion.V2, APIVersion.V1TTL)) {
        if (fewestIncompatibilities == null || !fewestIncompatibilities.isEmpty()) {
          SharedSettings candidate = new SharedSettings(api, method, timing);
          List<String> incompatibilities = incompatibilities(candidate);
          if (fewestIncompatibilities == null
              || incompatibilities.size() < fewestIncompatibilities.size()) {
            fewestIncompatibilities = incompatibilities;
            bestSettings = candidate;
          }
        }
      }
    }
    if (bestSettings.api() != defaults.api()) {
      advice.add("storage.api-version = " + (bestSettings.api() == APIVersion.V2 ? 2 : 1));
      advice.add("storage.enable-ttl = true");
    }
    if (!bestSettings.consistencyMethod().equals(defaults.consistencyMethod())) {
      advice.add("coprocessor.consistency-check-method = " + bestSettings.consistencyMethod());
    }
    if (!timing.isCompatibleWith(defaults.timing())) {
      advice.add(
          "raftstore.raft-base-tick-interval, raft-election-timeout-ticks and"
              + " raft-store-max-leader-lease set to TiKV's values");
    }
    return fewestIncompatibilities == null ? List.of() : fewestIncompatibilities;
  }

  /** Queries each TiKV store, and returns what prevents joining, as administrator messages. */
  public List<String> incompatibilities(SharedSettings localSettings) {
    ClusterStore joining =
        new ClusterStore("this store", StoreProgram.RUTILE, ReleaseVersion.CURRENT.toString());
    List<String> incompatibilities = new ArrayList<>();
    for (Store store : stores) {
      MixedCluster.incompatibility(joining, describe(store)).ifPresent(incompatibilities::add);
    }
    tikvSettings()
        .forEach((id, settings) ->
            settings
                .incompatibilities(localSettings)
                .forEach(reason -> incompatibilities.add("store " + id + " " + reason)));
    if (tikvSettings().isEmpty() && !unreachable.isEmpty()) {
      incompatibilities.add(
          "failed to read the configuration of any TiKV store from its status port: "
              + String.join("; ", unreachable));
    }
    return incompatibilities;
  }

  /**
   * Returns the version that this store should report to PD. PD rejects stores below the cluster
   * version, and raises the cluster version to that of the oldest store. TiKV stores must be able
   * to restart, so in a mixed cluster this store reports the oldest version. It also never raises
   * the cluster version above PD's own version, which would make PD ask for an upgrade. This also
   * preserves a version that the administrator has configured in Rutile's PD.
   *
   * @param pd the version of the oldest PD member; null if none reports one
   */
  public String versionToReport(@Nullable ReleaseVersion pd) {
    ReleaseVersion lowest = null;
    for (Store store : stores) {
      ReleaseVersion version = ReleaseVersion.parse(store.getVersion());
      if (version != null && (lowest == null || version.compareTo(lowest) < 0)) {
        lowest = version;
      }
    }
    ReleaseVersion localVersion =
        pd != null && pd.compareTo(ReleaseVersion.CURRENT) < 0 ? pd : ReleaseVersion.CURRENT;
    return lowest != null && (isMixed() || lowest.compareTo(localVersion) > 0)
        ? lowest.toString()
        : localVersion.toString();
  }
}
