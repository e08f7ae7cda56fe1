package io.rutile.client.internal.txn;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.RequestException;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The uncommitted writes of a transaction, by user key. The last write to a key wins, but an
 * insert's requirement that the key does not exist still applies after later writes. Guarded by its
 * transaction.
 */
final class WriteBuffer {
  /** An empty value is a delete. */
  private final NavigableMap<byte[], Optional<byte[]>> writes = new TreeMap<>(Bytes.ORDER);

  /** The deltas to add to the stored values of counters. These keys are not in {@code writes}. */
  private final NavigableMap<byte[], Long> increments = new TreeMap<>(Bytes.ORDER);

  /** Keys that must not exist outside this transaction. */
  private final Set<byte[]> inserted = new TreeSet<>(Bytes.ORDER);

  private final Keyspace keyspace;

  /** The first key that was inserted after this transaction had written a value for it. */
  private byte @Nullable [] duplicate;

  WriteBuffer(Keyspace keyspace) {
    this.keyspace = keyspace;
  }

  void put(byte[] key, byte[] value) {
    increments.remove(key);
    writes.put(key, Optional.of(value));
  }

  void delete(byte[] key) {
    increments.remove(key);
    writes.put(key, Optional.empty());
  }

  void insert(byte[] key, byte[] value) {
    Optional<byte[]> previous = writes.put(key, Optional.of(value));
    boolean exists = increments.remove(key) != null || (previous != null && previous.isPresent());
    if (exists && duplicate == null) {
      duplicate = key;
    } else if (previous == null) {
      inserted.add(key);
    }
  }

  /**
   * @throws RequestException REJECTED if the sum overflows, or a buffered value is not a counter
   */
  void add(byte[] key, long delta) {
    Optional<byte[]> buffered = writes.get(key);
    if (buffered != null) {
      writes.put(key, Optional.of(Counters.plus(key, buffered, delta)));
    } else {
      increments.merge(key, delta, (pending, added) -> Counters.sum(key, pending, added));
    }
  }

  NavigableMap<byte[], Long> increments() {
    return increments;
  }

  /**
   * Turns the increments into writes.
   *
   * @param locked the values of the locked request keys, which include all counters
   */
  void applyIncrements(Map<ByteString, Optional<ByteString>> locked) {
    for (byte[] key : List.copyOf(increments.keySet())) {
      Optional<ByteString> latest = requireNonNull(locked.get(requestKey(key)));
      long delta = requireNonNull(increments.get(key));
      put(key, Counters.plus(key, latest.map(ByteString::toByteArray), delta));
    }
  }

  /** Returns the buffered values by key; an empty one is a delete. */
  NavigableMap<byte[], Optional<byte[]>> writes() {
    return writes;
  }

  /**
   * Checks that inserted keys do not already exist. This covers the pessimistically locked keys,
   * for which a prewrite skips that check.
   *
   * @param locked the values of the locked request keys
   * @return the unlocked keys that were inserted and then deleted, which the caller must look up in
   *     its snapshot; if another transaction writes one of them after the snapshot, the prewrite
   *     fails
   * @throws RequestException ALREADY_EXISTS if an inserted key exists
   */
  List<byte[]> checkInserts(Map<ByteString, Optional<ByteString>> locked) {
    if (duplicate != null) {
      throw alreadyExists(duplicate);
    }
    List<byte[]> unchecked = new ArrayList<>();
    for (byte[] key : inserted) {
      Optional<ByteString> existing = locked.get(requestKey(key));
      if (existing != null && existing.isPresent()) {
        throw alreadyExists(key);
      }
      if (existing == null && Optional.empty().equals(writes.get(key))) {
        unchecked.add(key);
      }
    }
    return unchecked;
  }

  RequestException alreadyExists(byte[] key) {
    return KeyErrors.alreadyExists(requestKey(key), keyspace);
  }

  /** Returns one mutation for each written or locked key, in key order. */
  List<Mutation> mutations(Set<ByteString> locked) {
    List<Mutation> mutations = new ArrayList<>();
    writes.forEach((key, value) -> {
      Op op = value.isEmpty() ? Op.Del : inserted.contains(key) ? Op.Insert : Op.Put;
      mutations.add(
          Mutation.newBuilder()
              .setKey(requestKey(key))
              .setOp(op)
              .setValue(unsafeWrap(value.orElse(Bytes.EMPTY)))
              .build());
    });
    for (ByteString key : locked) {
      if (!writes.containsKey(keyspace.fromResponse(key))) {
        mutations.add(Mutation.newBuilder().setKey(key).setOp(Op.Lock).build());
      }
    }
    if (mutations.size() > writes.size()) {
      mutations.sort(
          Comparator.comparing(Mutation::getKey, ByteString.unsignedLexicographicalComparator()));
    }
    return mutations;
  }

  ByteString requestKey(byte[] key) {
    return unsafeWrap(keyspace.toRequestKey(key));
  }
}
