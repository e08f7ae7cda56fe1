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
 * Looks at the stores of a cluster before one of this release joins it: once PD knows the store it
 * moves regions there, and a peer that cannot live there would be in the way of all others. Used by
 * one thread.
 */
public final class JoinCheck {
  private static final Logger LOG = LoggerFactory.getLogger(JoinCheck.class);

  private final List<Store> stores;
  private final @Nullable TlsIdentity tls;
  private final List<String> silent = new ArrayList<>();
  private @Nullable Map<Long, TikvSettings> told;

  /**
   * @param stores all that PD knows
   * @param tls what to show to them, null when the cluster speaks plain text
   */
  public JoinCheck(List<Store> stores, @Nullable TlsIdentity tls) {
    this.stores =
        stores.stream().filter(store -> store.getState() != StoreState.Tombstone).toList();
    this.tls = tls;
  }

  /** The program and release that a store runs. */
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

  /** The API version of the first store that answers, whichever program it runs. */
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
  public boolean hasOnly(long storeId) {
    return stores.stream().allMatch(store -> store.getId() == storeId);
  }

  /** Asks all stores of TiKV, the first time. */
  private Map<Long, TikvSettings> told() {
    Map<Long, TikvSettings> known = told;
    if (known == null) {
      known = new LinkedHashMap<>();
      for (Store store : tikvStores()) {
        try {
          known.put(store.getId(), TikvSettings.read(store.getStatusAddress(), tls));
        } catch (IOException e) {
          silent.add(
              "store "
                  + store.getId()
                  + " at \""
                  + store.getStatusAddress()
                  + "\": "
                  + Causes.describe(e));
        }
      }
      told = known;
    }
    return known;
  }

  /**
   * The obstacles that are left when a new store is told to do as those of TiKV do.
   *
   * @param advice is given what it has to be told
   */
  public List<String> fewestObstacles(List<String> advice) {
    SharedSettings usual = SharedSettings.of(APIVersion.V1, RaftstoreConfig.defaults());
    LeaderTiming timing =
        told().values().stream().findFirst().map(TikvSettings::timing).orElse(usual.timing());
    SharedSettings fitting = usual;
    List<String> fewest = null;
    for (String method : List.of("mvcc", "raw")) {
      for (APIVersion api : List.of(APIVersion.V1, APIVersion.V2, APIVersion.V1TTL)) {
        if (fewest == null || !fewest.isEmpty()) {
          SharedSettings choice = new SharedSettings(api, method, timing);
          List<String> obstacles = obstacles(choice);
          if (fewest == null || obstacles.size() < fewest.size()) {
            fewest = obstacles;
            fitting = choice;
          }
        }
      }
    }
    if (fitting.api() != usual.api()) {
      advice.add("storage.api-version = " + (fitting.api() == APIVersion.V2 ? 2 : 1));
      advice.add("storage.enable-ttl = true");
    }
    if (!fitting.consistencyMethod().equals(usual.consistencyMethod())) {
      advice.add("coprocessor.consistency-check-method = " + fitting.consistencyMethod());
    }
    if (!timing.fits(usual.timing())) {
      advice.add(
          "raftstore.raft-base-tick-interval, raft-election-timeout-ticks and"
              + " raft-store-max-leader-lease set to TiKV's values");
    }
    return fewest == null ? List.of() : fewest;
  }

  /** All that stands in the way, in sentences for the operator; asks each store of TiKV. */
  public List<String> obstacles(SharedSettings own) {
    ClusterStore joining =
        new ClusterStore("this store", StoreProgram.RUTILE, ReleaseVersion.CURRENT.toString());
    List<String> obstacles = new ArrayList<>();
    for (Store store : stores) {
      MixedCluster.refusal(joining, describe(store)).ifPresent(obstacles::add);
    }
    told()
        .forEach((id, settings) ->
            settings.obstacles(own).forEach(one -> obstacles.add("store " + id + " " + one)));
    if (told().isEmpty() && !silent.isEmpty()) {
      obstacles.add(
          "failed to read the configuration of any TiKV store from its status port: "
              + String.join("; ", silent));
    }
    return obstacles;
  }

  /**
   * The release that this store should call itself. PD refuses who is below the cluster, and raises
   * the cluster with its lowest store: as long as TiKV is there, its stores must be able to come
   * back, so this one is as old as the oldest. Nor does it raise the cluster above PD itself, which
   * would ask to be upgraded.
   *
   * @param pd the oldest member of PD, null when none says what it is
   */
  public String versionToReport(@Nullable ReleaseVersion pd) {
    ReleaseVersion lowest = null;
    for (Store store : stores) {
      ReleaseVersion version = ReleaseVersion.parse(store.getVersion());
      if (version != null && (lowest == null || version.compareTo(lowest) < 0)) {
        lowest = version;
      }
    }
    ReleaseVersion own =
        pd != null && pd.compareTo(ReleaseVersion.CURRENT) < 0 ? pd : ReleaseVersion.CURRENT;
    return lowest != null && (isMixed() || lowest.compareTo(own) > 0)
        ? lowest.toString()
        : own.toString();
  }
}
