package io.rutile.pd.schedule.hot;

/** Read or write traffic, with the minimum rates of a hot peer. */
public enum HotKind {
  READ(new Load(8 << 10, 128, 128)),
  WRITE(new Load(1 << 10, 32, 32));

  private final Load threshold;

  HotKind(Load threshold) {
    this.threshold = threshold;
  }

  /** A peer below all of these rates is never hot. */
  public Load threshold() {
    return threshold;
  }
}
