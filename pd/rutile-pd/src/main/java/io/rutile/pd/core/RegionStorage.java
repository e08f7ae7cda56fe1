package io.rutile.pd.core;

import io.rutile.proto.metapb.Region;

/**
 * A member's local copy of the region map, kept outside the replicated store, so that the member
 * can route clients as soon as it becomes leader. It is best effort: heartbeats restore whatever is
 * lost.
 */
public interface RegionStorage extends AutoCloseable {
  /** Loads the stored regions, none of which is {@linkplain RegionInfo#isReported reported}. */
  RegionImage load();

  void save(Region region);

  void delete(long regionId);

  /** Writes buffered changes to the operating system. */
  void flush();

  /** Called with the final region map when a leader term ends. */
  default void release(RegionImage last) {}

  @Override
  void close();

  /** Puts {@code region} into {@code image}, and persists the resulting changes. */
  default RegionImage put(RegionImage image, RegionInfo region) {
    for (RegionInfo displaced : image.displacedBy(region)) {
      delete(displaced.id());
    }
    RegionInfo known = image.region(region.id());
    if (known == null || region.metaDiffers(known)) {
      save(region.meta());
    }
    return image.put(region);
  }
}
