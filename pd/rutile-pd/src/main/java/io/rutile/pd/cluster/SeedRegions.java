package io.rutile.pd.cluster;

import io.rutile.meta.MetaKv;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.Stored;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.proto.metapb.Region;
import java.util.List;

/**
 * The regions with which a PD leader seeds an empty region map: the bootstrap region, or the
 * regions imported from the PD that ran the cluster before. They are the only regions kept in the
 * replicated store.
 *
 * <p>They are never updated, so they are deleted once heartbeats cover the whole key space and some
 * region differs from its seed. Otherwise a member with an empty disk could restore the outdated
 * regions years later.
 *
 * <p>Owned by: the housekeeping thread.
 */
final class SeedRegions {
  private final MetaKv meta;
  private final String prefix;
  private List<Region> regions;

  SeedRegions(MetaKv meta, MetaPaths paths) {
    this.meta = meta;
    this.prefix = paths.regionPrefix();
    this.regions =
        meta.scanPrefix(prefix).stream().map(pair -> Stored.parse(Region.parser(), pair)).toList();
  }

  List<Region> regions() {
    return regions;
  }

  void deleteIfObsolete(RegionImage regionMap) {
    if (!regions.isEmpty()
        && regionMap.isComplete()
        && regions.stream().anyMatch(seed -> differs(seed, regionMap))) {
      meta.deletePrefix(prefix);
      regions = List.of();
    }
  }

  private static boolean differs(Region seed, RegionImage regionMap) {
    RegionInfo current = regionMap.region(seed.getId());
    return current == null || !current.meta().equals(seed);
  }
}
