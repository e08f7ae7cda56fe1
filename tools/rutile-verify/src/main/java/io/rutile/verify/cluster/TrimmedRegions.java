package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Region;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Support for a mutant in which PD trims a pre-split region to the keys that have not been reported
 * yet, but keeps its ID and epoch.
 */
public final class TrimmedRegions {
  private TrimmedRegions() {}

  /**
   * Returns the trimmed region that the mutant of {@link RegionImage#find} returns in place of
   * {@code found}.
   */
  public static @Nullable RegionInfo trim(@Nullable RegionInfo found, RegionImage map, byte[] key) {
    if (found == null) {
      return null;
    }
    Region.Builder trimmed = found.meta().toBuilder();
    RegionInfo left = map.tree().floor(key);
    if (left != null && Bytes.compare(left.endKey(), found.startKey()) > 0) {
      trimmed.setStartKey(ByteString.copyFrom(left.endKey()));
    }
    List<RegionInfo> right = map.tree().scan(key, found.endKey(), 1);
    if (!right.isEmpty()) {
      trimmed.setEndKey(ByteString.copyFrom(right.getFirst().startKey()));
    }
    return RegionInfo.ofMeta(trimmed.build(), found.leader());
  }
}
