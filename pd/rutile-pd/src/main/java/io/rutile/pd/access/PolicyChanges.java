package io.rutile.pd.access;

import io.rutile.meta.MetaKv;
import io.rutile.proto.accesspb.Policy;
import io.rutile.proto.accesspb.Role;
import io.rutile.proto.accesspb.Rule;
import io.rutile.rpc.access.AccessPolicy;
import io.rutile.rpc.access.Right;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists policy changes on the leader, and rejects those that would lock out the caller or a
 * server. Thread-safe; changes run one at a time.
 */
public final class PolicyChanges {
  private static final Logger LOG = LoggerFactory.getLogger(PolicyChanges.class);

  private final Supplier<List<ServerReport>> servers;
  private final Runnable onChange;

  /** The {@code servers} supplier queries every store and PD member. */
  public PolicyChanges(Supplier<List<ServerReport>> servers, Runnable onChange) {
    this.servers = servers;
    this.onChange = onChange;
  }

  public List<ServerReport> servers() {
    return servers.get();
  }

  /**
   * Validates and persists a policy change.
   *
   * @param caller the request's {@link io.rutile.rpc.access.CallerChain}
   * @param force whether to accept servers that could not be verified
   * @throws AccessException listing every problem with the change
   */
  public synchronized void apply(
      MetaKv meta, UnaryOperator<Policy> edit, List<String> caller, boolean force) {
    Policy before = MemberAccess.stored(meta);
    Policy after = edit.apply(before).toBuilder().setVersion(before.getVersion() + 1).build();
    String callerName = new AccessPolicy(before).principal(caller);
    List<String> problems = validate(before, after, callerName, force);
    if (!problems.isEmpty()) {
      throw new AccessException("access policy not changed: " + String.join("; ", problems));
    }
    meta.exemptUpTo(MetaKv.MAX_DOCUMENT_BYTES).put(AccessPolicy.KEY, after.toByteArray());
    onChange.run();
    LOG.atInfo()
        .addKeyValue("identity", callerName)
        .addKeyValue("version", after.getVersion())
        .log("changed access policy");
  }

  List<String> validate(Policy before, Policy after, String callerName, boolean force) {
    List<String> problems = new ArrayList<>();
    if (!after.getEnabled()) {
      return problems;
    }
    AccessPolicy policy = new AccessPolicy(after);
    if (!policy.privilegesOf(callerName).has(Right.ADMIN)) {
      problems.add("your certificate \"" + callerName + "\" would not have the admin role");
    }
    if (before.getEnabled() && clusterNames(after).containsAll(clusterNames(before))) {
      return problems;
    }
    for (ServerReport report : servers.get()) {
      switch (report) {
        case ServerReport.Enforcing(String server, String name, long _, List<String> usedNames) -> {
          if (!policy.privilegesOf(name).has(Right.CLUSTER)) {
            problems.add(
                server + " has the certificate \"" + name + "\", which needs the cluster role");
          }
          for (String used : usedNames) {
            if (!used.equals(name) && !policy.privilegesOf(used).has(Right.CLUSTER)) {
              problems.add(
                  server + " may still have connections as \"" + used + "\": restart it first");
            }
          }
        }
        case ServerReport.Unverified(String server, String reason) -> {
          if (!force) {
            problems.add(server + " " + reason + " (--force overrides this)");
          }
        }
      }
    }
    return problems;
  }

  private static List<String> clusterNames(Policy policy) {
    return policy.getRulesList().stream()
        .filter(rule -> rule.getRole() == Role.CLUSTER)
        .map(Rule::getName)
        .toList();
  }
}
