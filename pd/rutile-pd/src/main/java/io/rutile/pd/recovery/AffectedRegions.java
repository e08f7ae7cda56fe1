package io.rutile.pd.recovery;

import io.rutile.base.codec.MemComparable;
import io.rutile.base.codec.Numbers;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.metapb.Region;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Whose data may be incomplete after a recovery, so that people can check it: tables by the ids in
 * the keys, regions of metadata, and regions that are empty now. Guarded by its owner.
 */
final class AffectedRegions {
  private static final int TABLE_KEY_LENGTH = 1 + Long.BYTES;

  private final Set<Long> metaRegions = new TreeSet<>();
  private final Set<Long> tables = new TreeSet<>();
  private final Set<Long> created = new TreeSet<>();

  void add(Region region) {
    byte[] key = plain(region.getStartKey().toByteArray());
    if (key.length > 0 && key[0] == 'm') {
      metaRegions.add(region.getId());
    } else if (key.length >= TABLE_KEY_LENGTH && key[0] == 't') {
      tables.add(Numbers.getLong(key, 1) ^ Long.MIN_VALUE);
    }
  }

  /** A boundary that is no encoded key belongs to no table. */
  private static byte[] plain(byte[] encoded) {
    try {
      return MemComparable.decode(encoded);
    } catch (CorruptionException e) {
      return new byte[0];
    }
  }

  void addCreated(Region region) {
    add(region);
    created.add(region.getId());
  }

  List<String> describe() {
    List<String> lines = new ArrayList<>();
    if (!metaRegions.isEmpty()) {
      lines.add("affected meta regions: " + join(metaRegions));
    }
    if (!tables.isEmpty()) {
      lines.add("affected table ids: " + join(tables));
    }
    lines.add(
        created.isEmpty()
            ? "no newly created empty regions"
            : "newly created empty regions: " + join(created));
    return lines;
  }

  private static String join(Set<Long> ids) {
    return ids.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }
}
