package io.rutile.rpc.access;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.KeyspacePrefix;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.proto.accesspb.Grant;
import io.rutile.proto.accesspb.Policy;
import io.rutile.proto.accesspb.Rule;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A {@link Policy} prepared for lookups. Immutable. */
public final class AccessPolicy {
  /** Where PD's key-value store keeps the policy. Access control is off while the key is absent. */
  public static final String KEY = "/rutile/access/policy";

  /**
   * In force until a server has learned the real policy: it allows only {@link Right#ANYONE} calls.
   */
  static final AccessPolicy PENDING =
      new AccessPolicy(Policy.newBuilder().setEnabled(true).build());

  private final Policy source;
  private final Map<String, Privileges> byName = new HashMap<>();

  public AccessPolicy(Policy source) {
    this.source = source;
    List<KeySet> writableKeySets =
        source.getRulesList().stream().map(rule -> keys(rule, Grant::getWrite)).toList();
    for (Rule rule : source.getRulesList()) {
      byName.put(
          rule.getName(),
          switch (rule.getRole()) {
            case CLUSTER -> Privileges.CLUSTER;
            case ADMIN -> Privileges.ADMIN;
            case TENANT -> tenantPrivileges(rule, writableKeySets);
            case UNRECOGNIZED -> Privileges.NONE;
          });
    }
  }

  /** Parses the value stored under {@link #KEY}, which is null if there is none. */
  public static Policy parse(byte @Nullable [] stored) {
    try {
      return stored == null ? Policy.getDefaultInstance() : Policy.parseFrom(stored);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          ErrorCodes.SERVER_CONFIG,
          "the access policy in PD's key " + KEY + " is corrupt: " + e.getMessage());
    }
  }

  private static Privileges tenantPrivileges(Rule rule, Collection<KeySet> writableKeySets) {
    KeySet readable = keys(rule, grant -> true);
    List<KeyRange> related = new ArrayList<>(readable.ranges());
    for (KeySet writable : writableKeySets) {
      if (writable.overlaps(readable)) {
        related.addAll(writable.ranges());
      }
    }
    Map<String, Integer> keyspaces = new HashMap<>();
    for (Grant grant : rule.getGrantsList()) {
      if (!grant.getKeyspace().isEmpty()) {
        keyspaces.put(grant.getKeyspace(), grant.getKeyspaceId());
      }
    }
    return new Privileges(
        Right.KEYS,
        readable,
        keys(rule, Grant::getWrite),
        KeySet.of(related),
        Map.copyOf(keyspaces));
  }

  private static KeySet keys(Rule rule, Predicate<Grant> filter) {
    return KeySet.of(
        rule.getGrantsList().stream()
            .filter(filter)
            .flatMap(grant -> prefixes(grant).stream())
            .map(KeyRange::withPrefix)
            .toList());
  }

  private static List<byte[]> prefixes(Grant grant) {
    byte[] prefix = grant.getPrefix().toByteArray();
    return grant.getKeyspace().isEmpty()
        ? List.of(prefix)
        : List.of(
            Bytes.concat(KeyspacePrefix.raw(grant.getKeyspaceId()), prefix),
            Bytes.concat(KeyspacePrefix.txn(grant.getKeyspaceId()), prefix));
  }

  Policy source() {
    return source;
  }

  public Privileges privilegesOf(String name) {
    return source.getEnabled() ? byName.getOrDefault(name, Privileges.NONE) : Privileges.CLUSTER;
  }

  /**
   * Returns the name that a call is authorized as. Only a server of the cluster may act on behalf
   * of another caller.
   *
   * @param chain the original caller, then each server that forwarded the call
   */
  public String principal(List<String> chain) {
    int index = chain.size() - 1;
    while (index > 0 && privilegesOf(chain.get(index)).has(Right.CLUSTER)) {
      index--;
    }
    return chain.get(index);
  }
}
