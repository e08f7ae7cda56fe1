package io.rutile.backup.coordinator;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.KeyspacePrefix;
import io.rutile.base.error.RutileException;
import io.rutile.base.text.Texts;
import io.rutile.proto.backup.File;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recreates the keyspaces of restored keys. Keys carry only the keyspace ID, so a name with a
 * different ID would point to another application's data. Used once, by one thread.
 */
final class KeyspaceRestore {
  private static final Logger LOG = LoggerFactory.getLogger(KeyspaceRestore.class);
  private static final int PREFIX_BYTES = 4;
  private static final int MAX_ID = 0xFFFFFF;

  private final ClusterClient cluster;
  private final RangeInspector inspector;
  private final RestorePlan plan;
  private final boolean raw;

  /** The keyspaces recorded by the backups or the log that overlap the restored keys. */
  private final SortedMap<Integer, KeyspaceMeta> recorded = new TreeMap<>();

  KeyspaceRestore(ClusterClient cluster, RangeInspector inspector, RestorePlan plan) {
    this.cluster = cluster;
    this.inspector = inspector;
    this.plan = plan;
    this.raw = plan.first().isRaw();
    plan.backups().forEach(backup -> add(backup.keyspaces(), backup.span()));
    plan.log().ifPresent(log -> add(log.keyspaces(), log.span()));
  }

  private void add(List<KeyspaceMeta> keyspaces, KeyRange span) {
    for (KeyspaceMeta keyspace : keyspaces) {
      if (keyspaceRange(keyspace.getId()).overlaps(span)) {
        requireNoConflict(keyspace, recorded.put(keyspace.getId(), keyspace), "another backup");
      }
    }
  }

  private KeyRange keyspaceRange(int id) {
    return KeyRange.withPrefix(raw ? KeyspacePrefix.raw(id) : KeyspacePrefix.txn(id));
  }

  /**
   * Returns the keyspaces that the cluster lacks. Throws if the name or ID of a recorded keyspace
   * is taken by another keyspace.
   */
  List<KeyspaceMeta> findMissing() {
    if (recorded.isEmpty()) {
      return List.of();
    }
    Map<Integer, KeyspaceMeta> byId = new HashMap<>();
    Map<String, KeyspaceMeta> byName = new HashMap<>();
    for (KeyspaceMeta existing : cluster.keyspaces()) {
      byId.put(existing.getId(), existing);
      byName.put(existing.getName(), existing);
    }
    for (KeyspaceMeta keyspace : recorded.values()) {
      requireNoConflict(keyspace, byId.get(keyspace.getId()), "the cluster");
      requireNoConflict(keyspace, byName.get(keyspace.getName()), "the cluster");
    }
    return recorded.values().stream()
        .filter(candidate -> !byId.containsKey(candidate.getId()))
        .toList();
  }

  private static void requireNoConflict(
      KeyspaceMeta expected, @Nullable KeyspaceMeta other, String owner) {
    if (other != null
        && (other.getId() != expected.getId() || !other.getName().equals(expected.getName()))) {
      throw Backup.incompatible(
          Texts.format(
              "the backup has keyspace %s with ID %d, but %s has keyspace %s with ID %d;"
                  + " restore into a cluster without keyspaces, which the restore creates itself",
              expected.getName(), expected.getId(), owner, other.getName(), other.getId()));
    }
  }

  /**
   * Creates the missing keyspaces, highest ID first, so that PD cannot allocate any of the other
   * IDs in the meantime.
   */
  void create(List<KeyspaceMeta> missing) {
    for (KeyspaceMeta keyspace : missing.reversed()) {
      try {
        cluster.createKeyspace(keyspace);
      } catch (RutileException e) {
        throw new BackupException(
            BackupException.Kind.FAILED,
            Texts.format(
                "failed to create keyspace %s with ID %d: %s; if PD is 0.5.0 or older, upgrade it first",
                keyspace.getName(), keyspace.getId(), String.valueOf(e.getMessage())));
      }
    }
  }

  /**
   * Finds the restored keyspaces whose names were not recorded, and keeps PD from allocating their
   * IDs.
   *
   * @return a warning for each such keyspace
   */
  List<String> reserveUnrecorded() {
    SortedSet<Integer> ids =
        plan.first().meta().getApiVersion() == APIVersion.V2 ? unrecordedIds() : new TreeSet<>();
    if (ids.isEmpty()) {
      return List.of();
    }
    Map<Integer, String> names = new HashMap<>();
    cluster.keyspaces().forEach(existing -> names.put(existing.getId(), existing.getName()));
    boolean reserved = names.containsKey(ids.getLast()) || tryReserve(ids.getLast());
    return ids.stream().map(id -> warning(id, names.get(id), reserved)).toList();
  }

  /**
   * TiKV's PD and releases up to 0.5.0 cannot reserve IDs. The data is already restored, so that is
   * not fatal.
   */
  private boolean tryReserve(int lastId) {
    try {
      cluster.reserveKeyspaceIds(lastId);
      return true;
    } catch (RutileException e) {
      LOG.warn("failed to reserve keyspace IDs: {}", e.getMessage());
      return false;
    }
  }

  private static String warning(int id, @Nullable String name, boolean reserved) {
    String prefix = "the backup does not record the name of keyspace " + id;
    if (name != null) {
      return prefix + "; check that its data belongs to " + name;
    }
    return reserved
        ? Texts.format(
            "%s; its ID is reserved, and `rutile pd-ctl keyspace create NAME --id=%d` names it",
            prefix, id)
        : prefix
            + ", and PD did not reserve its ID; whichever new keyspace gets that ID gets its data,"
            + " so create the source's keyspaces first, in the order of their IDs";
  }

  /**
   * Returns the IDs of the restored keyspaces that the backup does not record. A file may span
   * several keyspaces, so this seeks from the end of each keyspace to the next key in the cluster.
   */
  private SortedSet<Integer> unrecordedIds() {
    SortedSet<Integer> seen = new TreeSet<>(recorded.keySet());
    seen.add(0); // Keyspace 0 is DEFAULT in every cluster.
    KeyRange allKeyspaces = new KeyRange(keyspaceRange(0).start(), keyspaceRange(MAX_ID).end());
    for (KeyRange file : fileSpans()) {
      KeyRange rest = file.intersection(allKeyspaces);
      while (!rest.isEmpty()) {
        int id = keyspaceId(rest.start());
        if (!seen.contains(id)) {
          Optional<File> entry = inspector.firstEntry(plan.first(), rest, 0);
          if (entry.isEmpty()) {
            break;
          }
          id = keyspaceId(entry.get().getStartKey().toByteArray());
          seen.add(id);
        }
        rest = new KeyRange(keyspaceRange(id).end(), rest.end());
      }
    }
    seen.removeAll(recorded.keySet());
    return seen.tailSet(1);
  }

  private static int keyspaceId(byte[] key) {
    return ByteBuffer.wrap(Arrays.copyOf(key, PREFIX_BYTES)).getInt() & MAX_ID;
  }

  private List<KeyRange> fileSpans() {
    List<KeyRange> spans = new ArrayList<>();
    for (Backup backup : plan.backups()) {
      backup.groups().stream()
          .filter(group -> !group.files().isEmpty())
          .forEach(group -> spans.add(group.span()));
    }
    plan.log()
        .ifPresent(log ->
            log.files()
                .commits()
                .forEach(file -> spans.add(LogPlan.span(file).intersection(log.span()))));
    return spans;
  }
}
