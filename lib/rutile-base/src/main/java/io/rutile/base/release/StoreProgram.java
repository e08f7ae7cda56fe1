package io.rutile.base.release;

/**
 * Which program a store runs, by what it tells PD of itself: TiKV and TiFlash name the commit they
 * were built from, Rutile names itself in its place, and Rutile's first release left that out.
 */
public enum StoreProgram {
  RUTILE,
  /** Rutile's first release, which writes and reads snapshots in a form of its own. */
  FIRST_RUTILE,
  TIKV,
  TIFLASH;

  /** How {@link Build#GIT_HASH} begins, in every release but the first. */
  static final String MARK = "rutile";

  /**
   * @param gitHash as the store reported it
   * @param engine the store's label {@code engine}, empty for none
   */
  public static StoreProgram of(String gitHash, String engine) {
    if (engine.startsWith("tiflash")) {
      return TIFLASH;
    }
    if (gitHash.isEmpty()) {
      return FIRST_RUTILE;
    }
    return gitHash.startsWith(MARK) ? RUTILE : TIKV;
  }

  public boolean isRutile() {
    return this == RUTILE || this == FIRST_RUTILE;
  }
}
