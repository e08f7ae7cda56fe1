package io.rutile.pd.access;

import io.rutile.proto.accesspb.Grant;
import io.rutile.proto.accesspb.Policy;
import io.rutile.proto.accesspb.Role;
import io.rutile.proto.accesspb.Rule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Pure functions that edit the rules of a policy. An invalid edit throws {@link AccessException}.
 */
public final class PolicyEdits {
  /** Kept small because every store reads the whole policy once a second. */
  private static final int MAX_POLICY_BYTES = 128 << 10;

  private PolicyEdits() {}

  /** Sets a name's role, replacing its existing rule. */
  public static Policy setRole(Policy policy, String name, Role role) {
    return withRule(policy, Rule.newBuilder().setName(name).setRole(role).build());
  }

  /** Adds a grant, or replaces the one for the same keys. */
  public static Policy grant(Policy policy, String name, Grant grant) {
    Rule rule = find(policy, name).orElse(Rule.newBuilder().setName(name).build());
    if (rule.getRole() != Role.TENANT) {
      String role = rule.getRole().name().toLowerCase(Locale.ROOT);
      throw new AccessException(
          '"' + name + "\" has the " + role + " role, which covers all keys; revoke it first");
    }
    return withRule(policy, withoutGrant(rule, grant).toBuilder().addGrants(grant).build());
  }

  /** Removes the grant for the same keys. Removing a rule's last grant also removes the rule. */
  public static Policy revoke(Policy policy, String name, Grant grant) {
    Rule rule = require(policy, name);
    Rule remaining = withoutGrant(rule, grant);
    if (remaining.equals(rule)) {
      throw new AccessException('"' + name + "\" has no grant for exactly these keys");
    }
    return remaining.getGrantsCount() == 0 ? revoke(policy, name) : withRule(policy, remaining);
  }

  /** Removes a name's rule. */
  public static Policy revoke(Policy policy, String name) {
    require(policy, name);
    return policy.toBuilder().clearRules().addAllRules(otherRules(policy, name)).build();
  }

  private static Optional<Rule> find(Policy policy, String name) {
    return policy.getRulesList().stream().filter(rule -> rule.getName().equals(name)).findAny();
  }

  private static Rule require(Policy policy, String name) {
    return find(policy, name)
        .orElseThrow(() -> new AccessException("no access rule for \"" + name + '"'));
  }

  private static List<Rule> otherRules(Policy policy, String name) {
    return policy.getRulesList().stream().filter(rule -> !rule.getName().equals(name)).toList();
  }

  private static Rule withoutGrant(Rule rule, Grant grant) {
    List<Grant> others =
        rule.getGrantsList().stream()
            .filter(other ->
                !other.getKeyspace().equals(grant.getKeyspace())
                    || !other.getPrefix().equals(grant.getPrefix()))
            .toList();
    return rule.toBuilder().clearGrants().addAllGrants(others).build();
  }

  private static Policy withRule(Policy policy, Rule rule) {
    if (rule.getName().isBlank()) {
      throw new AccessException("the certificate name is empty");
    }
    List<Rule> rules = new ArrayList<>(otherRules(policy, rule.getName()));
    rules.add(rule);
    rules.sort(Comparator.comparing(Rule::getName));
    Policy changed = policy.toBuilder().clearRules().addAllRules(rules).build();
    if (changed.getSerializedSize() > MAX_POLICY_BYTES) {
      throw new AccessException(
          "the access rules would exceed " + (MAX_POLICY_BYTES >> 10) + " KiB; revoke some first");
    }
    return changed;
  }
}
