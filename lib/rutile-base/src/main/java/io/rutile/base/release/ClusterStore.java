package io.rutile.base.release;

/**
 * What a store tells PD of the program it runs.
 *
 * @param name how messages call the store
 */
public record ClusterStore(String name, StoreProgram program, String version) {
  @Override
  public String toString() {
    String runs =
        switch (program) {
          case RUTILE -> "Rutile";
          case FIRST_RUTILE -> "Rutile's first release";
          case TIKV -> "TiKV";
          case TIFLASH -> "TiFlash";
        };
    return name + ", which runs " + runs + " " + version;
  }
}
