package io.rutile.verify.swarm;

import static io.rutile.verify.workload.Connections.withRetries;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.client.RawKv;
import io.rutile.client.Transaction;
import io.rutile.proto.debugpb.DB;
import io.rutile.proto.debugpb.GetAllRegionsInStoreRequest;
import io.rutile.proto.debugpb.GetRequest;
import io.rutile.proto.debugpb.RegionInfoRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.verify.workload.CommitMode;
import io.rutile.verify.workload.Keys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Writes and deletes single rows during the loss of a majority, and tracks which rows unsafe
 * recovery is required to preserve. It reads the surviving stores' engines through the debug
 * service, and so does not rely on what they report to PD. Thread-safe.
 */
final class Ledger {
  /** The number of key prefixes. Regions split between them. */
  static final int BUCKETS = 16;

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** The suffix of a marker key, which is written after the key without the suffix is deleted. */
  private static final Bytes DELETED = Bytes.of("~");

  private final Testbed bed;
  private final boolean raw;
  private final Batches.Shape cold;
  private final AtomicInteger serial = new AtomicInteger();

  /** The acknowledged rows that no client tries to delete, with their keys in the engine. */
  private final Map<Bytes, ByteString> written = new ConcurrentHashMap<>();

  private final Set<Bytes> requiredKeys = ConcurrentHashMap.newKeySet();
  private final Map<Bytes, Bytes> requiredColdRows = new ConcurrentHashMap<>();
  private volatile boolean afterLoss;

  Ledger(Testbed bed) {
    this.bed = bed;
    // In API V2, the engine's key for a raw row has a timestamp that the client does not know.
    raw = bed.plan().isRaw() && bed.api() != Api.V2;
    cold = Workloads.coldRows(bed.plan());
  }

  List<ByteString> splitKeys() {
    return IntStream.range(0, BUCKETS)
        .mapToObj(bucket -> bed.api().requestKey(raw, prefix(bucket)))
        .toList();
  }

  private static Bytes prefix(int bucket) {
    return Bytes.of(Keys.key("ledger", bucket)).concat(Bytes.of("/"));
  }

  private Bytes newKey(int bucket) {
    return prefix(bucket).concat(Bytes.of(serial.incrementAndGet() + "."));
  }

  /**
   * Writes a permanent row to every bucket. Also writes a second row to each, and returns those for
   * {@link #delete}.
   */
  Queue<Bytes> fill() {
    Queue<Bytes> deletable = new ConcurrentLinkedQueue<>();
    IntStream.range(0, BUCKETS)
        .forEach(bucket ->
            Testbed.retry(() -> {
              add(bucket);
              Bytes key = newKey(bucket);
              put(key);
              deletable.add(key);
            }));
    return deletable;
  }

  void add(int bucket) {
    writeAndTrack(newKey(bucket));
  }

  void delete(Bytes key) {
    if (raw) {
      rawKv().delete(key);
    } else {
      commit(txn -> txn.delete(key));
    }
    writeAndTrack(key.concat(DELETED));
  }

  private void writeAndTrack(Bytes key) {
    boolean mustSurvive = afterLoss;
    written.put(key, ByteString.copyFrom(KeyCodec.dataKey(put(key))));
    if (mustSurvive) {
      requiredKeys.add(key);
    }
  }

  /** Returns the key as it is stored. */
  private byte[] put(Bytes key) {
    byte[] sent = bed.api().requestKey(raw, key).toByteArray();
    if (raw) {
      rawKv().put(key, key);
      return sent;
    }
    return KeyCodec.encode(sent, commit(txn -> txn.put(key, key)));
  }

  /** An atomic write is never resent, so no duplicate can arrive after a deletion. */
  private RawKv rawKv() {
    return bed.connections().raw().atomic().withTimeout(TIMEOUT);
  }

  private long commit(Consumer<Transaction> write) {
    try (Transaction txn =
        bed.connections()
            .db()
            .begin(new CommitMode(false, false, true).options().withTimeout(TIMEOUT))) {
      write.accept(txn);
      return txn.commit();
    }
  }

  /** From now on, every new write that is acknowledged must survive. */
  void onLoss() {
    afterLoss = true;
  }

  /**
   * Requires the rows that the store's peers hold to survive. Rows that a peer left behind before
   * the loss are not included, because they may be deleted at any time.
   */
  void requireRowsOfPeers(Server store) {
    List<Region> regions = new ArrayList<>();
    for (long id :
        bed.admin()
            .debug(store)
            .getAllRegionsInStore(GetAllRegionsInStoreRequest.getDefaultInstance())
            .getRegionsList()) {
      ifFound(() ->
              bed.admin()
                  .debug(store)
                  .regionInfo(RegionInfoRequest.newBuilder().setRegionId(id).build())
                  .getRegionLocalState())
          .filter(state ->
              state.getState() == PeerState.Normal || state.getState() == PeerState.Merging)
          .map(RegionLocalState::getRegion)
          .filter(region -> region.getPeersCount() > 0)
          .ifPresent(regions::add);
    }
    Predicate<byte[]> isInPeerRange =
        key -> regions.stream().anyMatch(region -> Testbed.contains(region, key));
    requireRows(store, key -> isInPeerRange.test(bed.api().regionKey(raw, key)));
    for (int range = 0; range < Testbed.RANGES; range++) {
      cold.contents(range)
          .forEach((key, value) -> {
            if (isInPeerRange.test(bed.api().regionKey(cold.isRaw(), key))) {
              requiredColdRows.put(key, value);
            }
          });
    }
  }

  /** Requires all rows in the store's engine to survive, whether or not a peer has them. */
  void requireAllRows(Server store) {
    requireRows(store, _ -> true);
  }

  private void requireRows(Server store, Predicate<Bytes> filter) {
    GetRequest.Builder get = GetRequest.newBuilder().setDb(DB.KV).setCf(raw ? "default" : "write");
    Map.copyOf(written)
        .forEach((key, stored) -> {
          if (!requiredKeys.contains(key)
              && filter.test(key)
              && ifFound(() -> bed.admin().debug(store).get(get.setKey(stored).build()))
                  .isPresent()) {
            requiredKeys.add(key);
          }
        });
  }

  private static <T> Optional<T> ifFound(Supplier<T> call) {
    try {
      return Optional.of(call.get());
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * Checks the rows of a recovered cluster, and returns the acknowledged ones that it has. No
   * client may be writing.
   */
  Map<Bytes, Bytes> verify() {
    Map<Bytes, Bytes> found = new HashMap<>();
    for (int bucket = 0; bucket < BUCKETS; bucket++) {
      Range range = Range.prefix(prefix(bucket));
      found.putAll(withRetries(() -> bed.scan(raw, range)));
    }
    assertThat(requiredKeys.stream().filter(key -> !found.containsKey(key)))
        .as("lost rows that a survivor had")
        .isEmpty();
    found.forEach((key, value) -> {
      assertThat(value).isEqualTo(key);
      assertThat(found.containsKey(key.concat(DELETED)))
          .as("%s is back beside a write that followed its deletion", key)
          .isFalse();
    });
    Testbed.assertSameRows(
        "cold rows that a survivor had",
        withRetries(() -> bed.reader(cold.isRaw()).getAll(requiredColdRows.keySet())),
        requiredColdRows);
    found.keySet().retainAll(written.keySet());
    return found;
  }

  @Override
  public String toString() {
    return "%d of %d acknowledged rows and %d cold rows"
        .formatted(requiredKeys.size(), written.size(), requiredColdRows.size());
  }
}
