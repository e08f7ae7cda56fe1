package io.rutile.pd.resource;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.meta.MetaKv;
import io.rutile.pd.core.Stored;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.proto.resourcemanager.Consumption;
import io.rutile.proto.resourcemanager.GrantedRUTokenBucket;
import io.rutile.proto.resourcemanager.GroupMode;
import io.rutile.proto.resourcemanager.RequestUnitItem;
import io.rutile.proto.resourcemanager.RequestUnitType;
import io.rutile.proto.resourcemanager.ResourceGroup;
import io.rutile.proto.resourcemanager.TokenBucketRequest;
import io.rutile.proto.resourcemanager.TokenLimitSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The resource groups and their token buckets, for one leader term. Each group's settings are one
 * key in the replicated store, which clients and stores watch. The {@code default} group always
 * exists, and is unlimited by default.
 *
 * <p>Thread-safe; writes block on the commit.
 */
public final class ResourceGroups {
  /** The group for requests that do not specify one. */
  public static final String DEFAULT = "default";

  /** The null keyspace. */
  public static final long NO_KEYSPACE = 0xFFFFFFFFL;

  private static final String ROOT = "resource_group/settings/";
  private static final String KEYSPACE_ROOT = "resource_group/keyspace/settings/";
  private static final int MAX_NAME_LENGTH = 32;
  private static final int MAX_PRIORITY = 16;
  private static final int DEFAULT_PRIORITY = 8;
  private static final double INITIAL_TOKENS = 500_000;

  /**
   * The limit on accounts. Every keyspace ID has an implicit default group, which the space quota
   * does not count, so beyond this limit an implicit group gets no account. Such a group has no
   * rate limit, so only its statistics are lost.
   */
  static final long MAX_ACCOUNTS = Share.PD_METADATA.bytes() / (16 << 10);

  /** A group's consumption and token bucket. Guarded by its own monitor. */
  private static final class Account {
    private final TokenBucket bucket;
    private Consumption consumed = Consumption.getDefaultInstance();

    Account(TokenBucket bucket) {
      this.bucket = bucket;
    }
  }

  /**
   * The maximum number of clients across all groups. Beyond it, a group's new clients are treated
   * as a single client of its token bucket.
   */
  private static final long MAX_CLIENTS = Share.PD_METADATA.bytes() >> 10;

  private final AtomicLong clients = new AtomicLong();
  private final Clock clock;
  private final MetaKv meta;
  private final Map<String, Account> accounts = new ConcurrentHashMap<>();

  public ResourceGroups(Clock clock, MetaKv meta) {
    this.clock = clock;
    this.meta = meta;
  }

  private static String root(long keyspaceId) {
    return keyspaceId == NO_KEYSPACE ? ROOT : KEYSPACE_ROOT + keyspaceId + "/";
  }

  private static ResourceGroup defaultGroup() {
    ResourceGroup.Builder group =
        ResourceGroup.newBuilder()
            .setName(DEFAULT)
            .setMode(GroupMode.RUMode)
            .setPriority(DEFAULT_PRIORITY);
    group
        .getRUSettingsBuilder()
        .getRUBuilder()
        .setSettings(
            TokenLimitSettings.newBuilder().setFillRate(Integer.MAX_VALUE).setBurstLimit(-1));
    return group.build();
  }

  /** Lists the keyspace's groups. Elements are parsed on access. */
  public List<ResourceGroup> list(long keyspaceId, boolean withStatistics) {
    return Lists.transform(
        encoded(keyspaceId, withStatistics), group -> parse(group.toByteArray()));
  }

  /** Like {@link #list}, without parsing. */
  public List<ByteString> encoded(long keyspaceId, boolean withStatistics) {
    List<KeyValue> pairs = new ArrayList<>(meta.scanPrefix(root(keyspaceId)));
    ByteString defaultKey = MetaKv.key(root(keyspaceId) + DEFAULT);
    if (pairs.stream().noneMatch(pair -> pair.getKey().equals(defaultKey))) {
      pairs.add(
          KeyValue.newBuilder().setKey(defaultKey).setValue(defaultGroup().toByteString()).build());
    }
    return Lists.transform(pairs, pair -> withStatistics ? withStatistics(pair) : pair.getValue());
  }

  /** Appends the statistics to an encoded group. Concatenating two encoded messages merges them. */
  private ByteString withStatistics(KeyValue pair) {
    Account account = accounts.get(pair.getKey().toStringUtf8());
    if (account == null) {
      return pair.getValue();
    }
    synchronized (account) {
      return pair.getValue()
          .concat(ResourceGroup.newBuilder().setRUStats(account.consumed).build().toByteString());
    }
  }

  /** Returns the group, or null if it does not exist. */
  public @Nullable ResourceGroup get(long keyspaceId, String name, boolean withStatistics) {
    ResourceGroup group = load(keyspaceId, name);
    return group == null ? null : attachStatistics(keyspaceId, group, withStatistics);
  }

  private @Nullable ResourceGroup load(long keyspaceId, String name) {
    byte[] bytes = meta.get(root(keyspaceId) + name);
    if (bytes != null) {
      return parse(bytes);
    }
    return name.equals(DEFAULT) ? defaultGroup() : null;
  }

  private static ResourceGroup parse(byte[] bytes) {
    try {
      return ResourceGroup.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException("PD:proto:ErrProtoUnmarshal", "a stored resource group", e);
    }
  }

  private ResourceGroup attachStatistics(
      long keyspaceId, ResourceGroup group, boolean withStatistics) {
    Account account = accounts.get(root(keyspaceId) + group.getName());
    if (!withStatistics || account == null) {
      return group;
    }
    synchronized (account) {
      return group.toBuilder().setRUStats(account.consumed).build();
    }
  }

  /**
   * Adds or replaces a group.
   *
   * @throws ResourceGroupException if the group is invalid
   */
  public void add(long keyspaceId, ResourceGroup group) {
    boolean invalid =
        group.getName().isEmpty()
            || group.getName().length() > MAX_NAME_LENGTH
            || Integer.compareUnsigned(group.getPriority(), MAX_PRIORITY) > 0
            || group.getMode() == GroupMode.UNRECOGNIZED
            || group.getSerializedSize() > Stored.MAX_RECORD_BYTES;
    if (invalid) {
      throw ResourceGroupException.invalid();
    }
    store(keyspaceId, group);
  }

  /**
   * Replaces a group.
   *
   * @throws ResourceGroupException if it does not exist
   */
  public void modify(long keyspaceId, ResourceGroup group) {
    if (load(keyspaceId, group.getName()) == null) {
      throw ResourceGroupException.missing(group.getName());
    }
    add(keyspaceId, group);
  }

  private void store(long keyspaceId, ResourceGroup group) {
    String path = root(keyspaceId) + group.getName();
    meta.put(path, group.toBuilder().clearRUStats().build().toByteArray());
    Account account = accounts.get(path);
    if (account != null) {
      TokenLimitSettings limits = group.getRUSettings().getRU().getSettings();
      synchronized (account) {
        account.bucket.setLimits(limits.getFillRate(), limits.getBurstLimit());
      }
    }
  }

  /**
   * Removes a group.
   *
   * @throws ResourceGroupException for the default group
   */
  public void delete(long keyspaceId, String name) {
    if (name.equals(DEFAULT)) {
      throw ResourceGroupException.reserved();
    }
    meta.delete(root(keyspaceId) + name);
    Account removed = accounts.remove(root(keyspaceId) + name);
    if (removed != null) {
      synchronized (removed) {
        clients.addAndGet(-removed.bucket.clients());
      }
    }
  }

  /**
   * Records a client's consumption and grants it tokens.
   *
   * @param client the client's ID; each client has its own share of the group's tokens
   * @param periodMillis the time until the client's next request
   * @return null if the group does not exist or is not in RU mode
   */
  public @Nullable List<GrantedRUTokenBucket> acquire(
      long keyspaceId, TokenBucketRequest request, long client, long periodMillis) {
    ResourceGroup group = load(keyspaceId, request.getResourceGroupName());
    if (group == null || group.getMode() != GroupMode.RUMode) {
      return null;
    }
    TokenLimitSettings limits = group.getRUSettings().getRU().getSettings();
    Account account = account(root(keyspaceId) + group.getName(), limits);
    List<GrantedRUTokenBucket> granted = new ArrayList<>();
    synchronized (account) {
      account.consumed = sum(account.consumed, request.getConsumptionSinceLastRequest());
      for (RequestUnitItem item : request.getRuItems().getRequestRUList()) {
        int before = account.bucket.clients();
        long id = clients.get() < MAX_CLIENTS || account.bucket.hasClient(client) ? client : 0;
        TokenBucket.Grant grant =
            account.bucket.acquire(id, item.getValue(), periodMillis, clock.monotonicNanos());
        clients.addAndGet(account.bucket.clients() - before);
        granted.add(granted(grant));
      }
    }
    return granted;
  }

  private Account account(String path, TokenLimitSettings limits) {
    Account known = accounts.get(path);
    if (known != null) {
      return known;
    }
    long now = clock.monotonicNanos();
    Account created =
        new Account(
            new TokenBucket(limits.getFillRate(), limits.getBurstLimit(), INITIAL_TOKENS, now));
    boolean shouldKeep = accounts.size() < MAX_ACCOUNTS || meta.getEntry(path) != null;
    return shouldKeep ? accounts.computeIfAbsent(path, _ -> created) : created;
  }

  private static GrantedRUTokenBucket granted(TokenBucket.Grant grant) {
    return GrantedRUTokenBucket.newBuilder()
        .setType(RequestUnitType.RU)
        .setTrickleTimeMs(grant.trickleMillis())
        .setGrantedTokens(
            io.rutile.proto.resourcemanager.TokenBucket.newBuilder()
                .setTokens(grant.tokens())
                .setSettings(TokenLimitSettings.newBuilder().setBurstLimit(grant.burstLimit())))
        .build();
  }

  /** Adds up two messages, whose fields are all additive counters. */
  private static Consumption sum(Consumption a, Consumption b) {
    Consumption.Builder sum = a.toBuilder();
    for (FieldDescriptor field : Consumption.getDescriptor().getFields()) {
      Object added = b.getField(field);
      Object total =
          added instanceof Double value
              ? (Object) ((Double) a.getField(field) + value)
              : (Object) ((Long) a.getField(field) + (Long) added);
      sum.setField(field, total);
    }
    return sum.build();
  }
}
