package io.rutile.pd.core;

import io.rutile.proto.metapb.Region;

/** A no-op storage, for clusters that exist only in memory. */
public final class NoRegionStorage implements RegionStorage {
  @Override
  public RegionImage load() {
    return RegionImage.EMPTY;
  }

  @Override
  public void save(Region region) {}

  @Override
  public void delete(long regionId) {}

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
