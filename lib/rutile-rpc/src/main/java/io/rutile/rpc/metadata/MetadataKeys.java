package io.rutile.rpc.metadata;

/** The keys in PD through which it exchanges metadata with the stores. */
public final class MetadataKeys {
  /** The keys that the leader publishes and every store reads once a second. */
  public static final String LEADER_PREFIX = "/rutile/recovery/leader/";

  /** A {@link LeaderHistory}. */
  public static final String HISTORY = LEADER_PREFIX + "history";

  /**
   * The number of milliseconds by which TSO timestamps are ahead of the leader's clock. The key is
   * absent if they are not ahead.
   */
  public static final String TSO_AHEAD = LEADER_PREFIX + "tso-ahead";

  /**
   * The prefix under which a store submits its {@link MetadataCopy}, followed by the store ID. PD
   * deletes the key after merging the copy into its own metadata.
   */
  public static final String INBOX_PREFIX = "/rutile/recovery/inbox/";

  private MetadataKeys() {}
}
