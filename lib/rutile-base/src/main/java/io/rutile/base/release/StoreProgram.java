package io.rutile.base.release;

/**
 * The program that a store runs, inferred from the git hash that it reports to PD. TiKV and TiFlash
 * report a commit, Rutile reports its name instead, and Rutile's first release left the field
 * empty.
 */
public enum StoreProgram {
  RUTILE,
  /** Rutile's first release, which has its own snapshot format. */
  FIRST_RUTILE,
  TIKV,
  TIFLASH;

  /** The prefix of {@link Build#GIT_HASH} in every release except the first. */
  static final String GIT_HASH_PREFIX = "rutile";

  /**
   * @param gitHash the Git hash as the store reported it
   * @param engine the store's {@code engine} label, or empty
   */
  public static StoreProgram of(String gitHash, String engine) {
    if (engine.startsWith("tiflash")) {
      return TIFLASH;
    }
    if (gitHash.isEmpty()) {
      return FIRST_RUTILE;
    }
    return gitHash.startsWith(GIT_HASH_PREFIX) ? RUTILE : TIKV;
  }

  public boolean isRutile() {
    return this == RUTILE || this == FIRST_RUTILE;
  }
}
