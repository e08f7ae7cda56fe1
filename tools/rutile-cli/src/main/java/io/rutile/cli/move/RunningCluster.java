package io.rutile.cli.move;

import io.rutile.base.release.ReleaseVersion;
import io.rutile.base.release.StoreProgram;
import io.rutile.base.text.Texts;
import io.rutile.cli.pdctl.PdCtlException;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.join.JoinCheck;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** A cluster as reported by the HTTP API of its PD, whether TiKV's or Rutile's. Not thread-safe. */
final class RunningCluster {
  private final PdHttp pd;
  private final JsonNode stores;

  RunningCluster(PdHttp pd) {
    this.pd = pd;
    this.stores = pd.getJson("/pd/api/v1/stores").path("stores");
  }

  private static Store toStoreMeta(JsonNode row) {
    JsonNode meta = row.path("store");
    Store.Builder store =
        Store.newBuilder()
            .setId(meta.path("id").asLong())
            .setAddress(meta.path("address").asString(""))
            .setStatusAddress(meta.path("status_address").asString(""))
            .setVersion(meta.path("version").asString(""))
            .setGitHash(meta.path("git_hash").asString(""));
    for (JsonNode label : meta.path("labels")) {
      store.addLabels(
          StoreLabel.newBuilder()
              .setKey(label.path("key").asString(""))
              .setValue(label.path("value").asString("")));
    }
    return store.build();
  }

  /**
   * Returns what prevents Rutile stores from joining, one line per blocker.
   *
   * @param requiredSettings receives the settings that new stores need
   */
  List<String> blockers(@Nullable TlsIdentity tls, List<String> requiredSettings) {
    List<Store> metas = new ArrayList<>();
    stores.forEach(row -> metas.add(toStoreMeta(row)));
    List<String> blockers =
        new ArrayList<>(new JoinCheck(metas, tls).unavoidableIncompatibilities(requiredSettings));
    if (metas.isEmpty()) {
      blockers.add("PD has no registered stores");
    }
    for (JsonNode rule : pd.getJson("/pd/api/v1/config/rules")) {
      if (rule.path("is_witness").asBoolean(false)) {
        blockers.add(
            "placement rule "
                + rule.path("group_id").asString("")
                + "/"
                + rule.path("id").asString("")
                + " requires witness replicas, which are not supported");
      }
    }
    return blockers;
  }

  /** Returns a warning if the cluster's tools may refuse Rutile's default reported version. */
  Optional<String> versionWarning() {
    return stores
        .valueStream()
        .flatMap(row -> Stream.ofNullable(ReleaseVersion.parse(toStoreMeta(row).getVersion())))
        .min(Comparator.naturalOrder())
        .filter(oldest -> oldest.major() < ReleaseVersion.CURRENT.major())
        .map(oldest ->
            Texts.format(
                "Rutile has not been tested with TiDB %s or its tools. It keeps reporting that"
                    + " version, also after a PD takeover, because BR and Lightning before 8.0 and"
                    + " TiCDC 6.5 refuse %s. Upgrade them before you raise it with"
                    + " `rutile pd-ctl config set cluster-version`",
                oldest, ReleaseVersion.CURRENT));
  }

  /** Reports how many replicas and leaders have moved to Rutile, and the estimated time left. */
  String progress() {
    long[] regions = new long[2];
    long[] leaders = new long[2];
    for (JsonNode row : stores) {
      StoreProgram program = JoinCheck.describe(toStoreMeta(row)).program();
      if (program == StoreProgram.TIFLASH) {
        continue;
      }
      int index = program.isRutile() ? 0 : 1;
      regions[index] += row.path("status").path("region_count").asLong(0);
      leaders[index] += row.path("status").path("leader_count").asLong(0);
    }
    String moved =
        Texts.format(
            "on Rutile: %d of %d replicas, %d of %d leaders",
            regions[0], regions[0] + regions[1], leaders[0], leaders[0] + leaders[1]);
    return moved + removalProgress();
  }

  /** Returns PD's progress on the stores being removed, or an empty string if there are none. */
  private String removalProgress() {
    try {
      JsonNode progress = pd.getJson("/pd/api/v1/stores/progress?action=removing");
      return Texts.format(
          "%nremoving stores: %.0f %% done, %.0f s left",
          100 * progress.path("progress").asDouble(0), progress.path("left_seconds").asDouble(0));
    } catch (PdCtlException e) {
      return "";
    }
  }
}
