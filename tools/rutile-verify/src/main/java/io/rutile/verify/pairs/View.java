package io.rutile.verify.pairs;

/** A way to read data. Each constant is a column of the {@link PairTable}. */
public enum View {
  GET("get"),
  SCAN("scan"),
  QUERY("query"),
  CACHED_QUERY("cached query"),
  FOLLOWER_READ("follower read"),
  STALE_READ("stale read"),
  CHECKSUM("checksum"),
  CHANGEFEED("CDC"),
  WATCH("watch"),
  FULL_BACKUP("full backup"),
  INCREMENTAL_BACKUP("incremental backup"),
  LOG_RESTORE("log restore");

  private final String title;

  View(String title) {
    this.title = title;
  }

  /** The name used in the reference page. */
  public String title() {
    return title;
  }
}
