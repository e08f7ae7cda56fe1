package io.rutile.pd.schedule.placement;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.config.ReplicationConfig;
import io.rutile.pd.core.StoreInfo;
import java.util.List;

/**
 * A placement rule: every region in a key range needs {@code count} peers of a role, on stores that
 * match the constraints.
 *
 * @param index the rule's position in its group; ties are ordered by ID
 * @param override whether it overrides the group's earlier rules in its range
 * @param startKey the start key, inclusive; must not be modified
 * @param endKey the end key, exclusive, or empty if unbounded; must not be modified
 * @param locationLabels labels from the widest to the narrowest failure domain
 * @param isolationLevel the location label at which the rule's peers must all differ; empty for
 *     none
 */
public record PlacementRule(
    String groupId,
    String id,
    int index,
    boolean override,
    byte[] startKey,
    byte[] endKey,
    RuleRole role,
    int count,
    List<LabelConstraint> constraints,
    List<String> locationLabels,
    String isolationLevel) {
  public static final String DEFAULT_GROUP = "pd";
  public static final String DEFAULT_ID = "default";

  /** Uniquely identifies a rule. */
  public record Key(String groupId, String id) {}

  public PlacementRule {
    constraints = List.copyOf(constraints);
    locationLabels = List.copyOf(locationLabels);
  }

  /** The default rule, which is equivalent to the {@code replication} section. */
  public static PlacementRule ofConfig(ReplicationConfig config) {
    return new PlacementRule(
        DEFAULT_GROUP,
        DEFAULT_ID,
        0,
        false,
        Bytes.EMPTY,
        Bytes.EMPTY,
        RuleRole.VOTER,
        config.maxReplicas(),
        List.of(),
        config.locationLabels(),
        config.isolationLevel());
  }

  /**
   * Returns this rule with the replica count of the {@code replication} section, and with the
   * section's topology if that has changed.
   */
  PlacementRule withReplicationConfig(ReplicationConfig old, ReplicationConfig config) {
    boolean sameTopology =
        old.locationLabels().equals(config.locationLabels())
            && old.isolationLevel().equals(config.isolationLevel());
    return new PlacementRule(
        groupId,
        id,
        index,
        override,
        startKey,
        endKey,
        role,
        config.maxReplicas(),
        constraints,
        sameTopology ? locationLabels : config.locationLabels(),
        sameTopology ? isolationLevel : config.isolationLevel());
  }

  public Key key() {
    return new Key(groupId, id);
  }

  /** Whether a peer of this rule may be on that store. */
  public boolean matchesStore(StoreInfo store) {
    return LabelConstraint.allMatch(constraints, store);
  }

  boolean coversAllKeys() {
    return startKey.length == 0 && endKey.length == 0;
  }

  /**
   * @throws PlacementException if the rule is invalid
   */
  PlacementRule validate() {
    require(!groupId.isEmpty(), "group ID should not be empty");
    require(!id.isEmpty(), "ID should not be empty");
    require(count > 0, "invalid count " + count);
    require(role != RuleRole.LEADER || count == 1, "define multiple leaders by count " + count);
    require(
        endKey.length == 0 || Bytes.compare(startKey, endKey) < 0,
        "endKey should be greater than startKey");
    require(
        isolationLevel.isEmpty() || locationLabels.contains(isolationLevel),
        "isolation_level " + isolationLevel + " is not one of location_labels");
    return this;
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw PlacementException.invalidRule(message);
    }
  }

  @Override
  public String toString() {
    return "rule " + groupId + "/" + id;
  }
}
