package io.rutile.rpc.metadata;

/** The keys in PD through which it exchanges metadata with the stores. */
public final class MetadataKeys {
  /** The keys that the leader publishes and every store reads once a second. */
  public static final String LEADER_PREFIX = "/rutile/recovery/leader/";

  /** A {@link LeaderHistory}. */
  public static final String HISTORY = LEADER_PREFIX + "history";

  /** Milliseconds by which timestamps are ahead of the leader's clock; absent if they are not. */
  public static final String TSO_AHEAD = LEADER_PREFIX + "tso-ahead";

  /** A store puts a {@link MetadataCopy} here, under its ID. PD deletes it once it is merged. */
  public static final String INBOX_PREFIX = "/rutile/recovery/inbox/";

  private MetadataKeys() {}
}
