package io.rutile.client.internal.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.RequestException;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A model of a cluster's change feeds that exercises everything the protocol allows TiKV to do:
 * scans are interleaved with new rows, heartbeats resend locks without their values, pipelined
 * transactions overwrite their locks, lookups are stale, and subscriptions end or stall at any
 * time. Keys are single bytes. Events are delivered only in {@link #step}, and the seed determines
 * all behavior.
 */
final class ModelCluster implements Feeds {
  static final int KEYS = 12;

  private static final class Txn {
    final long startTs;
    final Map<Integer, Row> locks = new TreeMap<>();
    long commitTs;
    boolean abandoned;

    Txn(long startTs) {
      this.startTs = startTs;
    }
  }

  private final SplittableRandom random;
  private final List<Region> regions = new ArrayList<>();
  private final List<List<Region>> regionHistory = new ArrayList<>();
  private final List<Txn> txns = new ArrayList<>();
  private final List<ModelFeed> feeds = new ArrayList<>();
  private final List<Runnable> responses = new ArrayList<>();
  private final Set<String> usedRequests = new HashSet<>();
  private long now = 1;
  private long lastId = 1;

  final NavigableSet<Version> history = new TreeSet<>(Version.ORDER);
  long safePoint;

  ModelCluster(SplittableRandom random) {
    this.random = random;
    regions.add(new Region(lastId, 1, 0, KEYS));
    regionHistory.add(List.copyOf(regions));
  }

  static byte[] bound(int key) {
    return key == KEYS ? Bytes.EMPTY : new byte[] {(byte) key};
  }

  long timestamp() {
    return ++now;
  }

  long subscriptions() {
    return feeds.size();
  }

  /** Takes one random step that makes progress. */
  void step() {
    switch (random.nextInt(8)) {
      case 0 -> withRandom(txns, this::finishOneLock);
      case 1 -> withRandom(feeds, ModelFeed::resolve);
      case 2, 3 -> withRandom(feeds, ModelFeed::scanOneRow);
      case 4 -> {
        if (!responses.isEmpty()) {
          responses.remove(random.nextInt(responses.size())).run();
        }
      }
      default -> withRandom(feeds, ModelFeed::deliver);
    }
  }

  private <T> void withRandom(List<T> items, Consumer<T> action) {
    if (!items.isEmpty()) {
      action.accept(items.get(random.nextInt(items.size())));
    }
  }

  // Transactions.

  void write() {
    Txn txn = new Txn(timestamp());
    boolean pipelined = random.nextInt(6) == 0;
    for (int i = random.nextInt(1, 5); i > 0; i--) {
      int key = random.nextInt(KEYS);
      if (txns.stream().noneMatch(other -> other.locks.containsKey(key))) {
        txn.locks.put(key, mutation(key, txn.startTs, pipelined ? 1 : 0));
      }
    }
    if (txn.locks.isEmpty()) {
      return;
    }
    if (!pipelined && random.nextInt(3) == 0) {
      long commitTs = timestamp();
      txn.locks.values().forEach(row -> publish(committed(record(row, commitTs))));
      return;
    }
    txn.abandoned = random.nextInt(15) == 0;
    txn.locks.values().forEach(this::publish);
    txns.add(txn);
  }

  /** Publishes a commit at the given timestamp, which may violate the resolved ts guarantee. */
  void publishCommitAt(long commitTs) {
    publish(committed(new Version(commitTs, ByteString.copyFrom(bound(0)), null)));
  }

  private Row mutation(int key, long startTs, long generation) {
    Row.Builder row =
        Row.newBuilder()
            .setType(LogType.PREWRITE)
            .setStartTs(startTs)
            .setGeneration(generation)
            .setKey(ByteString.copyFrom(bound(key)));
    String value = random.nextInt(5) == 0 ? "" : "v" + random.nextInt(1000);
    return random.nextInt(5) == 0
        ? row.setOpType(Row.OpType.DELETE).build()
        : row.setOpType(Row.OpType.PUT).setValue(ByteString.copyFromUtf8(value)).build();
  }

  /** Sends a heartbeat, or overwrites a lock of a pipelined transaction. */
  void heartbeatOrOverwriteLock() {
    withRandom(
        txns,
        txn -> {
          int key = txn.locks.keySet().iterator().next();
          Row lock = txn.locks.get(key);
          if (lock.getGeneration() > 0 && txn.commitTs == 0) {
            txn.locks.put(key, mutation(key, txn.startTs, lock.getGeneration() + 1));
            publish(txn.locks.get(key));
          } else {
            publish(lock.toBuilder().clearValue().build());
          }
        });
  }

  private void finishOneLock(Txn txn) {
    if (txn.abandoned) {
      return;
    }
    if (txn.commitTs == 0) {
      txn.commitTs = random.nextInt(5) == 0 ? -1 : timestamp();
    }
    Row lock = txn.locks.remove(txn.locks.keySet().iterator().next());
    Row.Builder outcome = lock.toBuilder().clearValue().setType(LogType.ROLLBACK);
    if (txn.commitTs > 0) {
      record(lock, txn.commitTs);
      outcome.setType(LogType.COMMIT).setCommitTs(txn.commitTs);
    }
    publish(outcome.build());
    if (txn.locks.isEmpty()) {
      txns.remove(txn);
    }
  }

  private Version record(Row lock, long commitTs) {
    ByteString value = lock.getOpType() == Row.OpType.PUT ? lock.getValue() : null;
    Version version = new Version(commitTs, lock.getKey(), value);
    history.add(version);
    return version;
  }

  private static Row committed(Version version) {
    Row.Builder row =
        Row.newBuilder()
            .setType(LogType.COMMITTED)
            .setCommitTs(version.commitTs())
            .setKey(version.key());
    return version.value() == null
        ? row.setOpType(Row.OpType.DELETE).build()
        : row.setOpType(Row.OpType.PUT).setValue(version.value()).build();
  }

  private void publish(Row row) {
    feeds.forEach(feed -> feed.send(row));
  }

  // Regions.

  void splitOrMerge() {
    int index = random.nextInt(regions.size());
    Region region = regions.get(index);
    if (random.nextBoolean() && region.to - region.from > 1) {
      int middle = random.nextInt(region.from + 1, region.to);
      boolean leftKeepsId = random.nextBoolean();
      long version = region.version + 1;
      regions.set(
          index, new Region(leftKeepsId ? region.id : ++lastId, version, region.from, middle));
      regions.add(
          index + 1, new Region(leftKeepsId ? ++lastId : region.id, version, middle, region.to));
    } else if (index + 1 < regions.size()) {
      merge(index);
    }
    onRegionsChanged();
  }

  void mergeAll() {
    while (regions.size() > 1) {
      merge(0);
    }
    onRegionsChanged();
  }

  private void merge(int index) {
    Region left = regions.get(index);
    Region right = regions.remove(index + 1);
    long id = random.nextBoolean() ? left.id : right.id;
    regions.set(
        index, new Region(id, Math.max(left.version, right.version) + 1, left.from, right.to));
  }

  private void onRegionsChanged() {
    regionHistory.add(List.copyOf(regions));
    feeds.stream().filter(feed -> !regions.contains(feed.region)).forEach(ModelFeed::end);
  }

  /** Crashes a store, which loses its queued events, or freezes it silently. */
  void failOver() {
    withRandom(
        feeds,
        feed -> {
          feed.events.clear();
          feed.frozen = random.nextBoolean();
          feed.ended = false;
          feed.end();
        });
  }

  private <T> CompletableFuture<T> respond(Supplier<T> result) {
    CompletableFuture<T> future = new CompletableFuture<>();
    responses.add(() -> {
      if (random.nextInt(20) == 0) {
        future.completeExceptionally(new RequestException(RequestException.Kind.TIMEOUT, "lost"));
      } else {
        future.complete(result.get());
      }
    });
    return future;
  }

  @Override
  public CompletableFuture<Leader> locate(byte[] key) {
    return respond(() -> {
      int age = random.nextInt(4) == 0 ? random.nextInt(Math.min(4, regionHistory.size())) : 0;
      return regionHistory.get(regionHistory.size() - 1 - age).stream()
          .filter(region -> key[0] < region.to)
          .findFirst()
          .orElseThrow();
    });
  }

  @Override
  public CompletableFuture<Long> safePoint() {
    return respond(() -> safePoint);
  }

  @Override
  public CompletableFuture<Void> pause(int failures) {
    return respond(() -> null);
  }

  private final class Region implements Leader {
    final long id;
    final long version;
    final int from;
    final int to;

    Region(long id, long version, int from, int to) {
      this.id = id;
      this.version = version;
      this.from = from;
      this.to = to;
    }

    @Override
    public long regionId() {
      return id;
    }

    @Override
    public long version() {
      return version;
    }

    @Override
    public byte[] start() {
      return bound(from);
    }

    @Override
    public byte[] end() {
      return bound(to);
    }

    @Override
    public Feed subscribe(
        long requestId, byte[] start, byte[] end, long checkpointTs, Listener listener) {
      assertThat(usedRequests.add(requestId + "/" + id)).as("request id is new").isTrue();
      ModelFeed feed = new ModelFeed(this, end.length == 0 ? start() : start, end, listener);
      feed.open(checkpointTs);
      feeds.add(feed);
      return feed;
    }
  }

  private final class ModelFeed implements Feed {
    final Region region;
    final byte[] start;
    final byte[] end;
    final Listener listener;
    final List<Row> scan = new ArrayList<>();
    final Queue<Runnable> events = new ArrayDeque<>();
    boolean ended;
    boolean frozen;
    boolean knownToHaveMoved;

    ModelFeed(Region region, byte[] start, byte[] end, Listener listener) {
      this.region = region;
      this.start = start;
      this.end = end;
      this.listener = listener;
    }

    void open(long checkpointTs) {
      if (!regions.contains(region)) {
        end();
      }
      txns.forEach(txn -> scan.addAll(txn.locks.values()));
      history.stream()
          .filter(version -> version.commitTs() > Math.max(checkpointTs, safePoint))
          .forEach(version -> scan.add(committed(version)));
      scan.removeIf(row -> !covers(row));
      scan.sort(Comparator.comparing(row -> row.getKey().byteAt(0)));
      scan.add(Row.newBuilder().setType(LogType.INITIALIZED).build());
    }

    boolean covers(Row row) {
      byte[] key = row.getKey().toByteArray();
      return Bytes.inRange(key, start, end) && Bytes.inRange(key, region.start(), region.end());
    }

    void send(Row row) {
      if (!ended && (row.getType() == LogType.INITIALIZED || covers(row))) {
        events.add(() -> listener.onRows(List.of(row)));
      }
    }

    void scanOneRow() {
      if (!scan.isEmpty()) {
        send(scan.remove(0));
      }
    }

    List<Txn> blockers() {
      return txns.stream()
          .filter(txn -> txn.locks.values().stream().anyMatch(this::covers))
          .toList();
    }

    void resolve() {
      if (!ended && scan.isEmpty()) {
        long resolvedTs =
            blockers().stream()
                .mapToLong(txn -> txn.startTs)
                .min()
                .orElseGet(ModelCluster.this::timestamp);
        events.add(() -> listener.onResolved(resolvedTs));
      }
    }

    void end() {
      if (!ended) {
        ended = true;
        events.add(() -> listener.onEnded(() -> CompletableFuture.completedFuture(null)));
      }
    }

    void deliver() {
      if (!frozen && !events.isEmpty()) {
        events.remove().run();
      }
    }

    @Override
    public void requestResolvedTs(long timestamp) {
      resolve();
    }

    @Override
    public CompletableFuture<?> resolveAbandonedLocks() {
      return respond(() -> {
        blockers().forEach(txn -> txn.abandoned = false);
        knownToHaveMoved = frozen;
        return null;
      });
    }

    @Override
    public boolean hasLeaderChanged() {
      return knownToHaveMoved;
    }

    @Override
    public void cancel() {
      feeds.remove(this);
    }
  }
}
