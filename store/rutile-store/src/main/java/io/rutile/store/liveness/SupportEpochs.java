package io.rutile.store.liveness;

/**
 * Generates the epochs that identify each uninterrupted period of support that this process grants
 * in the {@link StoreLiveness} protocol. The upper 32 bits of an epoch identify the process. A
 * restarted store can therefore tell epochs granted before the restart, whose promises may still be
 * relied on, from epochs that it has withdrawn, and nothing has to be persisted. No epoch is 0.
 *
 * <p>Owned by: the liveness thread.
 */
final class SupportEpochs {
  private final long incarnation;
  private int issued;

  SupportEpochs(long incarnation) {
    this.incarnation = incarnation;
  }

  long incarnation() {
    return incarnation;
  }

  long next() {
    return (incarnation << Integer.SIZE) | Integer.toUnsignedLong(++issued);
  }

  static boolean isIssuedBy(long incarnation, long epoch) {
    return epoch != 0 && (int) (epoch >>> Integer.SIZE) == (int) incarnation;
  }
}
