package io.rutile.store.apply;

import io.rutile.region.WriteBatchData;

/** Bits of a command header's {@code flags}, as TiKV numbers them. */
public final class WriteFlags {
  public static final long ONE_PC = 1;

  private static final long FLASHBACK = 8;

  /**
   * Rutile's first release took this for the mark of a flashback, and a store of it may have a
   * replica. TiKV gives it to one admin command only, and looks at it when that is proposed.
   */
  private static final long FIRST_FLASHBACK = 4;

  /** All that TiKV gives out today. */
  private static final long KNOWN = 0x1F;

  private WriteFlags() {}

  public static long of(WriteBatchData.Flags flags) {
    return (flags.onePc() ? ONE_PC : 0) | (flags.flashback() ? FLASHBACK | FIRST_FLASHBACK : 0);
  }

  public static boolean isFlashback(long flags) {
    return (flags & (FLASHBACK | FIRST_FLASHBACK)) != 0;
  }

  static boolean areKnown(long flags) {
    return (flags & ~KNOWN) == 0;
  }
}
