package io.rutile.base.release;

/**
 * The software that a store runs (Rutile, TiKV or TiFlash) and its version, as reported to PD.
 *
 * @param name the store's name in messages
 */
public record ClusterStore(String name, StoreProgram program, String version) {
  @Override
  public String toString() {
    String programName =
        switch (program) {
          case RUTILE -> "Rutile";
          case FIRST_RUTILE -> "Rutile's first release";
          case TIKV -> "TiKV";
          case TIFLASH -> "TiFlash";
        };
    return name + ", which runs " + programName + " " + version;
  }
}
