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
 * The setting {@code force-new-cluster}, which has its effect at one start. Left behind in a file
 * or a script, it would throw out the members that have joined since, each time this one restarts.
 * So the member's identity says that it had its effect, and it has none again until a start without
 * it.
 */
public final class ForcedStart {
  private static final Logger LOG = LoggerFactory.getLogger(ForcedStart.class);

  private final Path directory;
  private final MessageFile<MemberIdentity> file;
  private final boolean wanted;

  /**
   * @param directory of the member's data
   * @param wanted whether the setting is on
   */
  public ForcedStart(Path directory, boolean wanted) {
    this.directory = directory;
    this.file = MemberSetup.identityFile(directory);
    this.wanted = wanted;
  }

  /**
   * Call before the member may found or join a cluster.
   *
   * @throws io.rutile.meta.MetaStoreException MEMBER when the setting is on and there is no
   *     member's data
   */
  public void check() {
    if (wanted && file.load() == null) {
      throw ForceNewCluster.noData(directory);
    }
  }

  /**
   * Call before the store is opened.
   *
   * @throws io.rutile.meta.MetaStoreException MEMBER when this member has nothing to go on with
   */
  public void run(MetaStoreOptions options) {
    MemberIdentity identity = file.load();
    if (identity == null || (!wanted && !identity.getForced())) {
      return;
    }
    if (wanted && identity.getForced()) {
      LOG.warn(
          "force-new-cluster was applied at an earlier start and is ignored; remove the setting");
      return;
    }
    if (wanted
        && ForceNewCluster.removeOtherMembers(options, new LostReservations(options.clock()))) {
      LOG.warn("force-new-cluster applied: this member is now the only member of the cluster");
    }
    file.save(identity.toBuilder().setForced(wanted).build());
  }
}
