package io.rutile.pd.takeover;

import io.rutile.base.clock.Clock;
import io.rutile.base.file.Directories;
import io.rutile.meta.MetaStoreException;
import io.rutile.proto.metapb.Region;
import io.rutile.rpc.channel.ChannelOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes over a running cluster from TiKV's PD.
 *
 * <p>The old PD's leader holds a leased leader key in its etcd. The takeover writes another owner
 * to that key, which keeps the old members from campaigning, and revokes the lease. The old leader
 * can then neither allocate timestamps beyond its TSO window nor extend that window. The etcd keys
 * to import are read only once the lease has certainly expired, so that no write follows and the
 * next timestamp is above all earlier ones. On an error, the key is released and the old PD
 * resumes.
 */
public final class TakeOver {
  private static final Logger LOG = LoggerFactory.getLogger(TakeOver.class);
  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  private TakeOver() {}

  /**
   * Blocks for a few seconds. Does nothing if an earlier run succeeded, unless the old PD has since
   * been reinstated, which makes the imported data stale.
   *
   * @param directory the new member's data directory
   * @param url the new member's client URL
   * @param quotaBytes {@code quota-backend-bytes}; 0 for none
   * @throws io.rutile.meta.MetaStoreException if the takeover fails, in which case the old PD
   *     resumes
   */
  public static void run(
      Path directory,
      ChannelOptions options,
      List<String> oldUrls,
      String url,
      long quotaBytes,
      Clock clock) {
    ImportedData importedData = new ImportedData(directory);
    if (Directories.mayExist(directory.resolve("identity"))) {
      if (importedData.exists()) {
        LOG.info("skipping takeover: the cluster has already been taken over");
        return;
      }
      throw takeoverError(
          "the member in " + directory + " has a cluster and cannot take over another one");
    }
    try (OldPd old = connect(options, oldUrls, importedData)) {
      if (old.isDeposed()) {
        if (importedData.exists()) {
          LOG.info("the cluster has already been taken over; the old PD can be stopped");
          return;
        }
        throw takeoverError(
            "another process has taken over the old PD's cluster or was interrupted while doing so;"
                + " rutile move --give-back lets it lead again");
      }
      long heapBytes = Runtime.getRuntime().maxMemory();
      SizeLimit limit = new SizeLimit(heapBytes, quotaBytes);
      List<Region> regions = old.regions(limit);
      // Check the size first, so that an oversized state fails without interrupting the old PD.
      old.readAllKeys(limit.copy());
      long leaseSeconds = old.depose(url);
      try {
        long end = clock.monotonicNanos() + (leaseSeconds + 1) * NANOS_PER_SECOND;
        while (clock.monotonicNanos() - end < 0) {
          LockSupport.parkNanos(end - clock.monotonicNanos());
        }
        OldState state = new OldState(old.clusterId(), old.readAllKeys(limit), regions);
        Translation translation = new Translation(state);
        translation
            .warnings()
            .forEach(warning -> LOG.warn("takeover from the old PD: {}", warning));
        importedData.save(translation.pairs(), translation.binaryPairs());
      } catch (RuntimeException e) {
        old.reinstate();
        throw e;
      }
      LOG.atInfo()
          .addKeyValue("cluster_id", Long.toUnsignedString(old.clusterId()))
          .addKeyValue("regions", regions.size())
          .addKeyValue("old_pd", String.join(",", oldUrls))
          .log("took over the cluster; the old PD can be stopped");
    }
  }

  private static OldPd connect(
      ChannelOptions options, List<String> urls, ImportedData importedData) {
    try {
      return OldPd.connect(options, urls);
    } catch (MetaStoreException e) {
      throw importedData.exists()
          ? takeoverError(
              e.getMessage()
                  + "; if it has not led since its cluster was taken over, start without"
                  + " --take-over")
          : e;
    }
  }

  private static MetaStoreException takeoverError(String text) {
    return new MetaStoreException(MetaStoreException.Kind.MEMBER, text);
  }
}
