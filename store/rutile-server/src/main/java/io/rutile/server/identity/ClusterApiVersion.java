package io.rutile.server.identity;

import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.store.StoreIdentityException;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The API version that all stores of a cluster must have. It determines how values are stored, so a
 * store with a different version misreads the data that it receives, and its compactions delete
 * that data. The first store to check records its version in PD. Stateless.
 */
public final class ClusterApiVersion {
  public static final String KEY = "/rutile/stores/api-version";

  private static final Logger LOG = LoggerFactory.getLogger(ClusterApiVersion.class);

  private ClusterApiVersion() {}

  /**
   * Checks this store's API version against the cluster's, which is recorded first if PD has none.
   *
   * @param isMember whether the store has joined before. A member is never refused, since its
   *     regions may need it for a quorum.
   * @param existingVersion supplies the version of the existing stores, for clusters whose release
   *     did not record one
   * @throws StoreIdentityException if a new store's version differs from the cluster's
   */
  public static void check(
      PdKeys pd,
      APIVersion localVersion,
      boolean isMember,
      Supplier<Optional<APIVersion>> existingVersion) {
    String localSettings = settings(localVersion);
    String recorded = pd.get(KEY);
    if (recorded == null) {
      String initial =
          settings(isMember ? localVersion : existingVersion.get().orElse(localVersion));
      recorded = pd.compareAndSet(KEY, null, initial) ? initial : pd.get(KEY);
    }
    if (recorded == null || recorded.equals(localSettings)) {
      return;
    }
    String mismatch = "the cluster has " + recorded + ", but this store has " + localSettings;
    if (!isMember) {
      throw new StoreIdentityException(
          "this store cannot join the cluster: " + mismatch + "; give it the cluster's settings");
    }
    LOG.error(
        "{}; RawKV values are misread until the stores with the wrong settings are replaced",
        mismatch);
  }

  private static String settings(APIVersion api) {
    return "storage.api-version = "
        + (api == APIVersion.V2 ? 2 : 1)
        + " and storage.enable-ttl = "
        + (api != APIVersion.V1);
  }
}
