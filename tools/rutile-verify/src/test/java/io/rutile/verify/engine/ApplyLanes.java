package io.rutile.verify.engine;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.store.region.RegionSpread;
import java.util.Arrays;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Writes as a store's apply workers do: each key belongs to one lane, and moves to another lane
 * only after a write in the shared lane, as in a split. Neighboring rows get different lanes, so
 * that every scan has to merge the lanes.
 */
final class ApplyLanes extends ForwardingEngine {
  private static final int WRITES_PER_HANDOVER = 40;
  private static final int GROUP_BYTES = 9;

  private final SplittableRandom random;
  private int workers = WriteBatch.MAX_LANES;

  ApplyLanes(KvEngine engine, long seed) {
    super(engine);
    random = new SplittableRandom(seed);
  }

  @Override
  public void write(WriteBatch batch, boolean sync) {
    EncodedBatch encoded = EncodedBatch.of(batch);
    if (encoded.hasRangeDeletes() || encoded.count() == 0) {
      super.write(encoded, sync);
    } else if (random.nextInt(WRITES_PER_HANDOVER) == 0) {
      super.write(encoded, sync);
      workers = 1 + random.nextInt(WriteBatch.MAX_LANES);
    } else {
      splitByLane(encoded)
          .forEach((lane, laneBatch) -> {
            laneBatch.setLane(lane);
            super.write(laneBatch, sync);
          });
    }
  }

  private Map<Integer, EncodedBatch> splitByLane(EncodedBatch encoded) {
    Map<Integer, EncodedBatch> laneBatches = new TreeMap<>();
    encoded.forEach(
        new EncodedBatch.Visitor() {
          @Override
          public void put(Cf cf, byte[] key, byte[] value) {
            batchFor(key).put(cf, key, value);
          }

          @Override
          public void delete(Cf cf, byte[] key) {
            batchFor(key).delete(cf, key);
          }

          @Override
          public void deleteRange(Cf cf, byte[] start, byte[] end) {
            throw new AssertionError("a range deletion belongs in the shared lane");
          }

          private EncodedBatch batchFor(byte[] key) {
            return laneBatches.computeIfAbsent(
                1 + RegionSpread.indexOf(rowHash(key), workers), _ -> new EncodedBatch());
          }
        });
    return laneBatches;
  }

  /**
   * Hashes only the complete memcomparable groups of an encoded key, so that a row's lock and
   * versions share a lane.
   */
  private static int rowHash(byte[] key) {
    int groups = (key.length - 1) / GROUP_BYTES;
    return Arrays.hashCode(groups == 0 ? key : Arrays.copyOf(key, 1 + groups * GROUP_BYTES));
  }
}
