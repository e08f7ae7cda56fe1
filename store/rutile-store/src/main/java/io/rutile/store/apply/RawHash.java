package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.metapb.Region;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalKeys;
import java.util.zip.CRC32;

/**
 * TiKV's hash of all of a region's data, selected by {@code coprocessor.consistency-check-method =
 * "raw"}.
 */
final class RawHash {
  /** The ComputeHash context that selects this hash. */
  static final ByteString CONTEXT = ByteString.copyFrom(new byte[] {0});

  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);

  private RawHash() {}

  static boolean isSelectedBy(ByteString context) {
    return context.equals(CONTEXT);
  }

  static RegionHash of(EngineReader data, Region region) {
    CRC32 checksum = new CRC32();
    byte[] start = DataKeys.of(region.getStartKey().toByteArray());
    byte[] end = DataKeys.endOf(region.getEndKey().toByteArray());
    for (Cf cf : Cf.data()) {
      try (EngineIterator it = data.iterator(cf, start, end, SCAN)) {
        for (it.seekToFirst(); it.valid(); it.next()) {
          checksum.update(it.key());
          checksum.update(it.value());
        }
      }
    }
    addState(checksum, data, region.getId());
    return RegionHash.of(checksum.getValue());
  }

  /** Adds the region's stored state to the checksum. TiKV hashes it last in both methods. */
  static void addState(CRC32 checksum, EngineReader data, long regionId) {
    byte[] key = LocalKeys.regionState(regionId);
    checksum.update(key);
    byte[] state = data.get(Cf.RAFT, key);
    if (state != null) {
      checksum.update(state);
    }
  }
}
