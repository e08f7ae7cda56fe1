package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.regex.Pattern;

/**
 * Estimates the heap that the leader needs to keep a stored value in parsed form. Every member
 * accounts for this memory, since any of them may become leader.
 */
public final class ParsedValueSize {
  // The prefixes below {@code /pd/<cluster id>} whose values the leader keeps parsed.
  public static final String CONFIG = "/config";
  public static final String STORES = "/raft/s/";
  public static final String REGION_LABELS = "/region_label/";
  public static final String RULE_GROUPS = "/rule_group/";
  public static final String RULES = "/rules/";
  public static final String SCHEDULERS = "/scheduler_config/";

  // GC barriers are parsed all at once for each use.
  public static final String GC = "/gc/";
  public static final String KEYSPACE_BARRIERS = "/keyspaces/service_safe_point/";

  /**
   * The assumed ratio of parsed to stored size. A list of short labels takes about six times its
   * JSON size; long strings take much less.
   */
  private static final int BYTES_PER_STORED_BYTE = 7;

  private static final ByteString PD = ByteString.copyFromUtf8("/pd/");
  private static final ByteString ACCESS_POLICY = ByteString.copyFromUtf8("/rutile/access/policy");

  private static final Pattern PARSED =
      Pattern.compile(
          "/pd/\\d+("
              + String.join(
                  "|",
                  CONFIG,
                  STORES,
                  REGION_LABELS,
                  RULE_GROUPS,
                  RULES,
                  SCHEDULERS,
                  GC,
                  KEYSPACE_BARRIERS)
              + ")");

  private static final int MAX_PREFIX_BYTES = 64;

  private static final ByteString RESOURCE_GROUPS = ByteString.copyFromUtf8("resource_group/");

  /** The heap size of a resource group's token bucket and statistics. */
  private static final int RESOURCE_GROUP_BYTES = 512;

  private ParsedValueSize() {}

  static long bytes(KeyValue pair) {
    if (pair.getKey().startsWith(RESOURCE_GROUPS)) {
      return RESOURCE_GROUP_BYTES;
    }
    return isParsed(pair.getKey()) ? (long) BYTES_PER_STORED_BYTE * pair.getValue().size() : 0;
  }

  private static boolean isParsed(ByteString key) {
    if (!key.startsWith(PD)) {
      return key.equals(ACCESS_POLICY);
    }
    String prefix = key.substring(0, Math.min(key.size(), MAX_PREFIX_BYTES)).toStringUtf8();
    return PARSED.matcher(prefix).lookingAt();
  }
}
