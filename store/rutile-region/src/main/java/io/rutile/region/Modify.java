package io.rutile.region;

import io.rutile.engine.api.Cf;

/** One change to a region's data. Keys are encoded keys without the engine's data prefix. */
public sealed interface Modify {
  /** The total length of this change's keys and value. */
  default long sizeBytes() {
    return switch (this) {
      case Put put -> put.key().length + put.value().length;
      case Delete delete -> delete.key().length;
      case DeleteRange range -> range.start().length + range.end().length;
    };
  }

  record Put(Cf cf, byte[] key, byte[] value) implements Modify {}

  record Delete(Cf cf, byte[] key) implements Modify {}

  /**
   * Deletes [start, end), which must lie within the region.
   *
   * @param notifyOnly replicate without deleting
   */
  record DeleteRange(Cf cf, byte[] start, byte[] end, boolean notifyOnly) implements Modify {}
}
