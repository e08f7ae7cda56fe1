package io.rutile.store.region;

import io.rutile.base.bytes.Bytes;
import java.nio.ByteBuffer;

/**
 * Keys of the store's own records in the RAFT column family. They start with 0x01, and so sort
 * before all data keys. The second byte gives the kind of record; 0x7d and 0x7e are reserved for
 * the transaction layer's GC records.
 */
public final class LocalKeys {
  private static final byte LOCAL = 0x01;
  private static final byte RAFT_PREFIX = 0x02;
  private static final byte META_PREFIX = 0x03;
  private static final byte STOPPED_PREFIX = 0x73;
  private static final byte SNAPSHOT_PREFIX = 0x7c;
  private static final byte APPLY_SUFFIX = 0x03;
  private static final byte STATE_SUFFIX = 0x01;
  private static final int REGION_KEY_LENGTH = 11;

  private LocalKeys() {}

  public static byte[] storeIdent() {
    return new byte[] {LOCAL, 0x01};
  }

  /**
   * The key of the first region's record, which exists from before the region is offered to PD
   * until the outcome of the bootstrap is known.
   */
  public static byte[] prepareBootstrap() {
    return new byte[] {LOCAL, 0x02};
  }

  /**
   * The progress of GC's scan for values that have no write record. TiKV uses no key with this
   * second byte.
   */
  public static byte[] orphanSweep() {
    return new byte[] {LOCAL, 0x7f};
  }

  /** The progress of the background corruption scrub. TiKV uses no key with this second byte. */
  public static byte[] scrub() {
    return new byte[] {LOCAL, 0x7b};
  }

  /**
   * The record of a removed peer's data (see {@link Remnants}) with this start key. TiKV uses no
   * key with this second byte.
   */
  public static byte[] remnant(byte[] start) {
    return Bytes.concat(new byte[] {LOCAL, 0x72}, start);
  }

  /** Marks a region that unsafe recovery has stopped. TiKV uses no key with this second byte. */
  public static byte[] stoppedByRecovery(long regionId) {
    return regionKey(STOPPED_PREFIX, regionId, STATE_SUFFIX);
  }

  public static boolean isStoppedByRecovery(byte[] key) {
    return key.length > 2 && key[0] == LOCAL && key[1] == STOPPED_PREFIX;
  }

  public static byte[] applyState(long regionId) {
    return regionKey(RAFT_PREFIX, regionId, APPLY_SUFFIX);
  }

  public static byte[] regionState(long regionId) {
    return regionKey(META_PREFIX, regionId, STATE_SUFFIX);
  }

  /**
   * The epoch of the region's last installed snapshot. Like a tombstone, it outlives the peer. TiKV
   * uses no key with this second byte.
   */
  public static byte[] snapshotEpoch(long regionId) {
    return regionKey(SNAPSHOT_PREFIX, regionId, STATE_SUFFIX);
  }

  /** Lower bound of all region state keys. */
  public static byte[] regionStatesStart() {
    return new byte[] {LOCAL, META_PREFIX};
  }

  /** Upper bound, exclusive, of all region state keys. */
  public static byte[] regionStatesEnd() {
    return new byte[] {LOCAL, META_PREFIX + 1};
  }

  /** The region whose state or apply state is stored under that key. */
  public static long regionOf(byte[] key) {
    return ByteBuffer.wrap(key, 2, Long.BYTES).getLong();
  }

  private static byte[] regionKey(byte prefix, long regionId, byte suffix) {
    byte[] key = new byte[REGION_KEY_LENGTH];
    key[0] = LOCAL;
    key[1] = prefix;
    for (int i = 0; i < Long.BYTES; i++) {
      key[2 + i] = (byte) (regionId >>> (56 - 8 * i));
    }
    key[REGION_KEY_LENGTH - 1] = suffix;
    return key;
  }
}
