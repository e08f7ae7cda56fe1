package io.rutile.pd.schedule.hot;

/** The dimensions in which load is measured. */
public enum Dimension {
  BYTES("bytes"),
  KEYS("keys"),
  QUERIES("query");

  private final String rateName;

  Dimension(String rateName) {
    this.rateName = rateName;
  }

  /** The name of the rate in PD's API. */
  public String rateName() {
    return rateName;
  }
}
