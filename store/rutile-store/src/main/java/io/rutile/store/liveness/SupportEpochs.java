package io.rutile.store.liveness;

/**
 * Numbers the epochs of support that one process grants. The upper half of an epoch identifies the
 * process, so a restarted store never mistakes a promise that it has forgotten for one that it has
 * withdrawn, and nothing has to be stored. No epoch is 0.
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
