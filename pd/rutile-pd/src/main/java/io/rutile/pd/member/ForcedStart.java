package io.rutile.pd.member;

import io.rutile.meta.ForceNewCluster;
import io.rutile.meta.MessageFile;
import io.rutile.meta.MetaStoreOptions;
import io.rutile.pd.meta.LostReservations;
import io.rutile.proto.pdmetapb.MemberIdentity;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@code force-new-cluster} at most once. If the setting were left in a file or script,
 * every restart would remove the members that have joined since. So the identity file records that
 * it was applied, and the setting is ignored until the member has started once without it.
 */
public final class ForcedStart {
  private static final Logger LOG = LoggerFactory.getLogger(ForcedStart.class);

  private final Path directory;
  private final MessageFile<MemberIdentity> file;
  private final boolean enabled;

  /** {@code directory} is the member's data directory; {@code enabled} is the setting's value. */
  public ForcedStart(Path directory, boolean enabled) {
    this.directory = directory;
    this.file = MemberSetup.identityFile(directory);
    this.enabled = enabled;
  }

  /**
   * Checks that the setting can be applied. Call before the member creates or joins a cluster.
   *
   * @throws io.rutile.meta.MetaStoreException MEMBER if the setting is on and the member has no
   *     data
   */
  public void check() {
    if (enabled && file.load() == null) {
      throw ForceNewCluster.noData(directory);
    }
  }

  /**
   * Applies the setting if needed. Call before the store is opened.
   *
   * @throws io.rutile.meta.MetaStoreException MEMBER if this member has no state to continue from
   */
  public void run(MetaStoreOptions options) {
    MemberIdentity identity = file.load();
    if (identity == null || (!enabled && !identity.getForced())) {
      return;
    }
    if (enabled && identity.getForced()) {
      LOG.warn(
          "force-new-cluster was applied at an earlier start and is ignored; remove the setting");
      return;
    }
    if (enabled
        && ForceNewCluster.removeOtherMembers(options, new LostReservations(options.clock()))) {
      LOG.warn("force-new-cluster applied: this member is now the only member of the cluster");
    }
    file.save(identity.toBuilder().setForced(enabled).build());
  }
}
