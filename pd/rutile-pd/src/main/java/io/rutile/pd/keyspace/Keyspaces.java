package io.rutile.pd.keyspace;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.text.Texts;
import io.rutile.meta.KeyRanges;
import io.rutile.meta.MetaKv;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.core.Stored;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.keyspacepb.KeyspaceState;
import io.rutile.proto.mvccpb.KeyValue;
import io.rutile.proto.pdpb.ErrorType;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates, loads and updates keyspace metadata in the replicated store. */
public final class Keyspaces {
  /** The keyspace that every cluster has, with ID 0. */
  public static final String DEFAULT_NAME = "DEFAULT";

  /** IDs have 24 bits; the highest one is reserved. */
  public static final int MAX_ID = (1 << 24) - 2;

  private static final Logger LOG = LoggerFactory.getLogger(Keyspaces.class);
  private static final String GC_TYPE = "gc_management_type";

  private static final Pattern NAME = Pattern.compile("[-A-Za-z0-9_]{1,20}");

  private final Clock clock;
  private final MetaKv meta;
  private final MetaPaths paths;
  private final ReentrantLock lock = new ReentrantLock();

  public Keyspaces(Clock clock, MetaKv meta, MetaPaths paths) {
    this.clock = clock;
    this.meta = meta;
    this.paths = paths;
  }

  /** Whether a keyspace uses keyspace-level GC, with its own safe points and barriers. */
  public static boolean usesKeyspaceLevelGc(KeyspaceMeta keyspace) {
    return "keyspace_level".equals(keyspace.getConfigMap().get(GC_TYPE));
  }

  /** Makes sure that the default keyspace exists. */
  public void bootstrap() {
    if (byId(0) == null) {
      save(meta.exempt(), newMeta(0, DEFAULT_NAME, Map.of()), true);
    }
  }

  private KeyspaceMeta newMeta(int id, String name, Map<String, String> config) {
    long now = clock.wallMillis() / 1000;
    return KeyspaceMeta.newBuilder()
        .setId(id)
        .setName(name)
        .setState(KeyspaceState.ENABLED)
        .setCreatedAt(now)
        .setStateChangedAt(now)
        .putAllConfig(config)
        .build();
  }

  private void save(MetaKv target, KeyspaceMeta keyspace, boolean isNew) {
    String metaPath = metaPath(keyspace.getId());
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    if (isNew) {
      String idPath = paths.keyspaceIdPrefix() + keyspace.getName();
      txn.addCompare(MetaKv.absent(idPath))
          .addCompare(MetaKv.absent(metaPath))
          .addSuccess(MetaKv.putOp(idPath, MetaKv.number(keyspace.getId())));
    }
    txn.addSuccess(MetaKv.putOp(metaPath, keyspace.toByteArray()));
    if (!target.commit(txn.build())) {
      throw new ClusterException(
          ErrorType.DUPLICATED_ENTRY, "keyspace already exists: " + keyspace.getName());
    }
  }

  private static void checkSize(KeyspaceMeta keyspace, int previousBytes) {
    if (keyspace.getSerializedSize() > Math.max(Stored.MAX_RECORD_BYTES, previousBytes)) {
      throw new ClusterException(
          ErrorType.INVALID_VALUE, "keyspace config exceeds " + Stored.MAX_RECORD_BYTES + " bytes");
    }
  }

  private String metaPath(int id) {
    return paths.keyspaceMetaPrefix() + Texts.format("%08d", id);
  }

  /**
   * @throws ClusterException when the name is taken or not allowed
   */
  public KeyspaceMeta create(String name, Map<String, String> config) {
    checkName(name);
    lock.lock();
    try {
      if (byName(name) != null) {
        throw new ClusterException(ErrorType.DUPLICATED_ENTRY, "keyspace already exists: " + name);
      }
      byte[] last = meta.get(paths.keyspaceAllocId());
      long id = (last == null ? 0 : MetaKv.number(last)) + 1;
      if (id > MAX_ID) {
        throw ClusterException.unknown("keyspace ids are exhausted");
      }
      meta.exempt().put(paths.keyspaceAllocId(), MetaKv.number(id));
      KeyspaceMeta created = newMeta((int) id, name, config);
      checkSize(created, 0);
      save(meta, created, true);
      return created;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Creates a keyspace with a given ID, which may have data already.
   *
   * @throws ClusterException when the name or the ID is taken or not allowed
   */
  public KeyspaceMeta create(int id, String name, KeyspaceState state, Map<String, String> config) {
    checkName(name);
    KeyspaceMeta created = newMeta(id, name, config).toBuilder().setState(state).build();
    checkSize(created, 0);
    lock.lock();
    try {
      KeyspaceMeta existing = byId(id) instanceof KeyspaceMeta sameId ? sameId : byName(name);
      if (existing != null) {
        throw new ClusterException(
            ErrorType.DUPLICATED_ENTRY,
            "keyspace already exists: " + existing.getName() + ", with ID " + existing.getId());
      }
      reserveUpTo(id);
      save(meta, created, true);
      return created;
    } finally {
      lock.unlock();
    }
  }

  private static void checkName(String name) {
    if (!NAME.matcher(name).matches() || name.equals(DEFAULT_NAME)) {
      throw new ClusterException(
          ErrorType.INVALID_VALUE,
          "illegal keyspace name " + name + ": 1 to 20 letters, digits, - and _ are allowed");
    }
  }

  /** Makes new keyspaces get IDs above {@code id}. */
  public void reserveUpTo(long id) {
    lock.lock();
    try {
      byte[] last = meta.get(paths.keyspaceAllocId());
      if (id > (last == null ? 0 : MetaKv.number(last))) {
        meta.exempt().put(paths.keyspaceAllocId(), MetaKv.number(id));
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Restores a keyspace, or a change of its state, that PD has lost.
   *
   * @param copy the keyspace's record in a store's copy of PD's metadata
   */
  public void restore(KeyspaceMeta copy) {
    lock.lock();
    try {
      KeyspaceMeta known = byId(copy.getId());
      if (known == null && byName(copy.getName()) == null) {
        reserveUpTo(copy.getId());
        save(meta.exempt(), copy, true);
      } else if (known == null || !known.getName().equals(copy.getName())) {
        LOG.atError()
            .addKeyValue("keyspace", copy.getName())
            .addKeyValue("keyspace_id", copy.getId())
            .log("failed to restore a keyspace: a newer one has taken its name or its ID and data");
      } else if (copy.getStateChangedAt() > known.getStateChangedAt()) {
        save(meta.exempt(), copy, false);
      }
    } finally {
      lock.unlock();
    }
  }

  public @Nullable KeyspaceMeta byName(String name) {
    byte[] id = meta.get(paths.keyspaceIdPrefix() + name);
    return id == null ? null : byId((int) MetaKv.number(id));
  }

  public @Nullable KeyspaceMeta byId(int id) {
    List<KeyValue> pairs = meta.scanPrefix(metaPath(id));
    return pairs.isEmpty() ? null : Stored.parse(KeyspaceMeta.parser(), pairs.getFirst());
  }

  /** Like {@link #byName}, but throws if there is none. */
  public KeyspaceMeta load(String name) {
    KeyspaceMeta found = byName(name);
    if (found == null) {
      throw notFound();
    }
    return found;
  }

  public KeyspaceMeta load(int id) {
    KeyspaceMeta found = byId(id);
    if (found == null) {
      throw notFound();
    }
    return found;
  }

  private static ClusterException notFound() {
    return new ClusterException(ErrorType.ENTRY_NOT_FOUND, "keyspace does not exist");
  }

  /**
   * Lists up to {@code limit} keyspaces starting at {@code startId}; 0 means no limit. Elements are
   * parsed on access.
   */
  public List<KeyspaceMeta> list(int startId, int limit) {
    return Lists.transform(
        records(startId, limit), pair -> Stored.parse(KeyspaceMeta.parser(), pair));
  }

  /** Like {@link #list}, without parsing. */
  public List<ByteString> encoded(int startId, int limit) {
    return Lists.transform(records(startId, limit), KeyValue::getValue);
  }

  private List<KeyValue> records(int startId, int limit) {
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(MetaKv.key(metaPath(Math.clamp(startId, 0, MAX_ID + 2))))
            .setRangeEnd(KeyRanges.prefixEnd(MetaKv.key(paths.keyspaceMetaPrefix())))
            .setLimit(limit)
            .build();
    return meta.store().range(range).getKvsList();
  }

  /**
   * @throws ClusterException when the transition is not one that PD allows
   */
  public KeyspaceMeta changeState(int id, KeyspaceState state) {
    lock.lock();
    try {
      KeyspaceMeta current = load(id);
      if (id == 0) {
        throw ClusterException.unknown("cannot modify the default keyspace's state");
      }
      boolean allowed =
          switch (current.getState()) {
            case ENABLED -> state == KeyspaceState.DISABLED;
            case DISABLED -> state == KeyspaceState.ENABLED || state == KeyspaceState.ARCHIVED;
            case ARCHIVED -> state == KeyspaceState.TOMBSTONE;
            case TOMBSTONE, UNRECOGNIZED -> false;
          };
      if (current.getState() != state && !allowed) {
        throw ClusterException.unknown(
            "cannot change keyspace state from " + current.getState() + " to " + state);
      }
      KeyspaceMeta changed =
          current.toBuilder().setState(state).setStateChangedAt(clock.wallMillis() / 1000).build();
      save(meta.exempt(), changed, false);
      return changed;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Changes config items; a null value removes one.
   *
   * @param expected preconditions on the current values; null requires an item to be absent
   * @param beforeGcSwitch receives the unchanged keyspace if {@link #usesKeyspaceLevelGc} is about
   *     to change
   * @throws ConfigConflictException if a precondition fails, in which case nothing changes
   */
  public KeyspaceMeta changeConfig(
      String name,
      Map<String, @Nullable String> changes,
      Map<String, @Nullable String> expected,
      Consumer<KeyspaceMeta> beforeGcSwitch) {
    lock.lock();
    try {
      KeyspaceMeta before = load(name);
      KeyspaceMeta.Builder changed = before.toBuilder();
      expected.forEach((key, value) -> {
        String actual = changed.getConfigMap().get(key);
        if (!Objects.equals(actual, value)) {
          throw new ConfigConflictException(key, value, actual);
        }
      });
      changes.forEach((key, value) -> {
        if (value == null) {
          changed.removeConfig(key);
        } else {
          changed.putConfig(key, value);
        }
      });
      KeyspaceMeta after = changed.build();
      checkSize(after, before.getSerializedSize());
      if (usesKeyspaceLevelGc(after) != usesKeyspaceLevelGc(before)) {
        beforeGcSwitch.accept(before);
      }
      save(meta, after, false);
      return after;
    } finally {
      lock.unlock();
    }
  }
}
