package io.rutile.pd.recovery;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.KeyRangeOrBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** A mutable set of disjoint key ranges that supports subtraction. Guarded by its owner. */
final class KeyRanges {
  private final TreeMap<byte[], KeyRange> byStart = new TreeMap<>(Bytes.ORDER);

  KeyRanges(List<KeyRange> ranges) {
    ranges.forEach(this::put);
  }

  static KeyRange of(Region region) {
    return new KeyRange(region.getStartKey().toByteArray(), region.getEndKey().toByteArray());
  }

  static KeyRange of(KeyRangeOrBuilder range) {
    return new KeyRange(range.getStartKey().toByteArray(), range.getEndKey().toByteArray());
  }

  private void put(KeyRange range) {
    byStart.put(range.start(), range);
  }

  List<KeyRange> all() {
    return List.copyOf(byStart.values());
  }

  List<KeyRange> overlapping(KeyRange range) {
    List<KeyRange> found = new ArrayList<>();
    byte[] floor = byStart.floorKey(range.start());
    for (KeyRange existing : byStart.tailMap(floor == null ? range.start() : floor).values()) {
      if (existing.overlaps(range)) {
        found.add(existing);
      } else if (Bytes.compare(existing.start(), range.start()) > 0) {
        break;
      }
    }
    return found;
  }

  /** The intersection with {@code range}. */
  List<KeyRange> within(KeyRange range) {
    return overlapping(range).stream().map(range::intersection).toList();
  }

  /** Subtracts {@code range}, and returns the ranges that were removed. */
  List<KeyRange> subtract(KeyRange range) {
    List<KeyRange> removed = new ArrayList<>();
    for (KeyRange existing : overlapping(range)) {
      byStart.remove(existing.start());
      if (Bytes.compare(existing.start(), range.start()) < 0) {
        put(new KeyRange(existing.start(), range.start()));
      }
      if (range.end().length > 0 && Bytes.inRange(range.end(), existing.start(), existing.end())) {
        put(new KeyRange(range.end(), existing.end()));
      }
      removed.add(existing.intersection(range));
    }
    return removed;
  }
}
