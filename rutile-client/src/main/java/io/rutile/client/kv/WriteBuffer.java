package io.rutile.client.kv;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The uncommitted writes and pessimistic locks of a transaction, by request key. The last write to
 * a key wins, but the condition of an insert outlives later writes. Owned by the transaction.
 */
final class WriteBuffer {
  /** An empty value is a delete. */
  private final NavigableMap<ByteString, Optional<ByteString>> writes =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  /** Whether each key existed when it was locked, in the order of locking. */
  private final LinkedHashMap<ByteString, Boolean> locks = new LinkedHashMap<>();

  /** Keys that must not exist outside this transaction. */
  private final Set<ByteString> inserted = new LinkedHashSet<>();

  /** The first key that was inserted over a value of this transaction's own. */
  private @Nullable ByteString duplicate;

  void put(ByteString key, ByteString value) {
    writes.put(key, Optional.of(value));
  }

  void delete(ByteString key) {
    writes.put(key, Optional.empty());
  }

  void insert(ByteString key, ByteString value) {
    Optional<ByteString> previous = writes.put(key, Optional.of(value));
    if (previous == null) {
      inserted.add(key);
    } else if (previous.isPresent() && duplicate == null) {
      duplicate = key;
    }
  }

  void onLocked(ByteString key, boolean exists) {
    locks.put(key, exists);
  }

  /** The buffered values by key; an empty one is a delete. */
  NavigableMap<ByteString, Optional<ByteString>> writes() {
    return Collections.unmodifiableNavigableMap(writes);
  }

  /** The first one is the transaction's primary. */
  SequencedSet<ByteString> lockedKeys() {
    return Collections.unmodifiableSequencedSet(locks.sequencedKeySet());
  }

  /**
   * Checks the inserts that a prewrite does not: those of locked keys, for which a store skips the
   * check, and those that ended as deletes.
   *
   * @param existsInSnapshot reads a key at the start ts; a later write to it fails the prewrite
   * @throws KvException ALREADY_EXISTS
   */
  void checkInserts(Predicate<ByteString> existsInSnapshot) {
    if (duplicate != null) {
      throw KeyErrors.alreadyExists(duplicate);
    }
    for (ByteString key : inserted) {
      Boolean existed = locks.get(key);
      boolean deleted = Optional.empty().equals(writes.get(key));
      if (existed != null ? existed : deleted && existsInSnapshot.test(key)) {
        throw KeyErrors.alreadyExists(key);
      }
    }
  }

  /** One mutation for each written or locked key, in key order. */
  List<Mutation> mutations() {
    Map<ByteString, Mutation> mutations = new TreeMap<>(writes.comparator());
    for (ByteString key : locks.keySet()) {
      mutations.put(key, Mutation.newBuilder().setKey(key).setOp(Op.Lock).build());
    }
    writes.forEach((key, value) -> {
      Op op = value.isEmpty() ? Op.Del : inserted.contains(key) ? Op.Insert : Op.Put;
      mutations.put(
          key,
          Mutation.newBuilder()
              .setKey(key)
              .setOp(op)
              .setValue(value.orElse(ByteString.EMPTY))
              .build());
    });
    return new ArrayList<>(mutations.values());
  }
}
