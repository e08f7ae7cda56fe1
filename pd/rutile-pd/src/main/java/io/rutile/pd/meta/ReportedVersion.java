package io.rutile.pd.meta;

import io.rutile.base.release.ReleaseVersion;
import io.rutile.meta.MetaKv;

/**
 * The TiKV version that PD's members report, and that stores adopt when they start. BR, Lightning
 * and TiCDC refuse a cluster that is much newer than they are, so it can differ from {@link
 * ReleaseVersion#CURRENT}. It turns none of Rutile's features on or off.
 *
 * <p>It has its own key, because earlier releases refuse unknown items in the stored settings.
 */
public final class ReportedVersion {
  private ReportedVersion() {}

  /** {@code clusterId} is 0 if it is not known yet. */
  public static ReleaseVersion of(MetaKv meta, long clusterId) {
    String stored =
        clusterId == 0 ? null : meta.getString(new MetaPaths(clusterId).reportedVersion());
    ReleaseVersion version = stored == null ? null : ReleaseVersion.parse(stored);
    return version == null ? ReleaseVersion.CURRENT : version;
  }

  /** Setting the default removes the key, so that a later release reports its own default. */
  public static void set(MetaKv meta, MetaPaths paths, ReleaseVersion version) {
    if (version.equals(ReleaseVersion.CURRENT)) {
      meta.delete(paths.reportedVersion());
    } else {
      meta.put(paths.reportedVersion(), version.toString());
    }
  }
}
