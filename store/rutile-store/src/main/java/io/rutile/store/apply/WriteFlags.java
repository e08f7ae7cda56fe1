package io.rutile.store.apply;

import io.rutile.region.WriteBatchData;

/** Bits of a command header's {@code flags}, as TiKV numbers them. */
public final class WriteFlags {
  public static final long ONE_PC = 1;

  public static final long FLASHBACK = 8;

  /**
   * Rutile's first release used this bit for flashback, and a replica may still run that release.
   * TiKV sets the bit on only one admin command, and checks it only when it proposes that command.
   */
  private static final long LEGACY_FLASHBACK = 4;

  /** All bits that TiKV currently defines. */
  private static final long KNOWN = 0x1F;

  private WriteFlags() {}

  public static long of(WriteBatchData.Flags flags) {
    return (flags.onePc() ? ONE_PC : 0) | (flags.flashback() ? FLASHBACK | LEGACY_FLASHBACK : 0);
  }

  public static boolean isFlashback(long flags) {
    return (flags & (FLASHBACK | LEGACY_FLASHBACK)) != 0;
  }

  static boolean isFlashbackFromTikv(long flags) {
    return (flags & (FLASHBACK | LEGACY_FLASHBACK)) == FLASHBACK;
  }

  static boolean areKnown(long flags) {
    return (flags & ~KNOWN) == 0;
  }
}
