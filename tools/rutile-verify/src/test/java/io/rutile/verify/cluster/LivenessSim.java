package io.rutile.verify.cluster;

import io.rutile.store.settings.RaftstoreConfig;
import java.util.SplittableRandom;

/**
 * Simulates one region under the faults that store liveness must handle. Each seed draws the
 * {@linkplain LivenessCluster cluster}: one to seven voters, learners, zones and joint
 * configurations. It checks two things:
 *
 * <ul>
 *   <li>Under {@link Outages}, the region takes writes two seconds after a sound majority can talk.
 *   <li>Under those and {@link LeaseFaults}, the specification's {@code LeaseMeansNewest} holds. It
 *       is stricter than {@link ClusterChecker}'s check: no lease is valid once a later term has a
 *       leader, with or without a lease.
 * </ul>
 */
public final class LivenessSim {
  private LivenessSim() {}

  /**
   * @param episodes how many {@link LeaseFaults} follow the outages
   * @throws ClusterViolation when a lease outlives its term, or the region does not recover in time
   */
  public static void run(long seed, int episodes) {
    SplittableRandom random = new SplittableRandom(seed);
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.hibernate-regions", random.nextBoolean())
            // With faults this frequent, a timeout that may grow stays high and rarely expires.
            .with("raftstore.store-liveness-max-timeout", seed % 3 == 0 ? "8s" : "0s")
            .with("raftstore.store-io-pool-size", random.nextInt(2));
    ClusterSim.runInTempDirectory(
        seed,
        directory -> {
          try (LivenessCluster cluster = new LivenessCluster(random.split(), config, directory)) {
            new Outages(cluster, random.split()).run();
            new LeaseFaults(cluster, random.split()).run(episodes);
          }
          return seed;
        });
  }
}
