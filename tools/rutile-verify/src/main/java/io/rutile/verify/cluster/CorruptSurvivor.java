package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.proto.metapb.Region;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.Remnants;
import io.rutile.store.testing.SimCluster;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Corrupts a file on a store that survives a {@link MajorityLossSim}. The file holds either the
 * store's metadata or user data. At most one row becomes unreadable.
 */
final class CorruptSurvivor {
  private final SimCluster cluster;
  private final Probes probes;
  private final int store;
  private final boolean isMetadataFile;
  private final KeyRange file;
  private final byte[] corruptKey;

  /** Randomly chooses the file to corrupt. */
  CorruptSurvivor(SimWorld world, int store, List<String> keys, SplittableRandom random) {
    this.cluster = world.cluster;
    this.probes = world.probes;
    this.store = store;
    isMetadataFile = random.nextInt(4) == 0;
    boolean readable = isMetadataFile || keys.isEmpty() || random.nextInt(3) == 0;
    corruptKey =
        (readable ? "m" : keys.get(random.nextInt(keys.size()))).getBytes(StandardCharsets.UTF_8);
    file =
        new KeyRange(
            DataKeys.of(new byte[] {(byte) (corruptKey[0] - random.nextInt(20))}),
            DataKeys.of(new byte[] {(byte) (corruptKey[0] + random.nextInt(1, 20))}));
  }

  boolean losesARow() {
    return corruptKey.length > 1;
  }

  /** Whether the given store's copy of the region contains the unreadable row. */
  boolean isCorruptIn(int holder, Region region) {
    return holder == store
        && losesARow()
        && Bytes.inRange(
            corruptKey, region.getStartKey().toByteArray(), region.getEndKey().toByteArray());
  }

  /** Corrupts the file, and makes the running store detect it. */
  void corruptFile() {
    KeyRange block = new KeyRange(DataKeys.of(corruptKey), Bytes.next(DataKeys.of(corruptKey)));
    var data = cluster.data(store);
    if (data.get(Cf.DEFAULT, block.start()) == null) {
      // The row is only in the log or in memory, so no file has it.
      block = new KeyRange(file.start(), file.start());
    }
    data.corruptFile(isMetadataFile ? Cf.RAFT : Cf.DEFAULT, file, block);
    data.integrity().files().forEach(corrupt -> data.integrity().verify(corrupt.name()));
  }

  /**
   * Handles the store's request for a rebuild. A real rebuild would remove the store's rows before
   * the recovery can use them, so a restart is used instead.
   */
  void handleRebuildRequest() {
    if (isMetadataFile
        && cluster.isUp(store)
        && cluster.store(store).quarantine().reopenNeeded().toCompletableFuture().isDone()) {
      probes.hit("survivor asked for a rebuild");
      require(
          Remnants.scanFrom(cluster.engine(store), Bytes.EMPTY, 1).isEmpty(),
          "a store with remnants asks for a rebuild");
      replaceFile();
    }
  }

  /**
   * Checks that recovery used the corrupt copy only if no other survivor had one. A region
   * recreated from that copy cannot be replicated, so this method then makes the file readable
   * again. All other corruption is left to the automatic repair.
   */
  void afterRecovery(List<Integer> survivors) {
    boolean isOnlyCopy =
        cluster.store(store).regions().stream()
            .map(status -> status.region())
            .anyMatch(region ->
                isCorruptIn(store, region)
                    && region.getPeersList().stream().filter(RegionImage::isVoter).count() == 1);
    KeyRange row = new KeyRange(corruptKey, Bytes.next(corruptKey));
    if (isOnlyCopy && !cluster.store(store).quarantine().isIntact(cluster.engine(store), row)) {
      probes.hit("only copy corrupt");
      for (int other : survivors) {
        require(
            Remnants.overlapping(cluster.engine(other), row.start(), row.end()).isEmpty(),
            "a corrupt copy was preferred to that of store " + cluster.storeId(other));
      }
      replaceFile();
    }
  }

  boolean isRepaired() {
    return cluster.data(store).integrity().files().isEmpty();
  }

  private void replaceFile() {
    cluster.data(store).recoverFiles();
    cluster.stop(store);
    cluster.start(store);
  }
}
