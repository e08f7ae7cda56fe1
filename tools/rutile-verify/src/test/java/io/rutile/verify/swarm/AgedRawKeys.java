package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.client.RawKv;
import io.rutile.client.UndeterminedException;
import io.rutile.proto.kvrpcpb.RawChecksumRequest;
import io.rutile.verify.workload.Keys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * A RawKV workload that overwrites and deletes ranges of keys hundreds of times ("ages" them). A
 * key's last value may have expired, above older values that have no TTL. Every way to read the
 * keys must agree with the model.
 *
 * <p>A raw write with an unknown outcome can still arrive at any time, so its range is abandoned.
 * Owned by: one client thread, then the verifier.
 */
final class AgedRawKeys implements Workload {
  private static final int KEYS = 40;
  private static final int GENERATIONS = 200;
  private static final int RANGES = 2;
  private static final int BURST = 10;
  private static final Duration SHORT_TTL = Duration.ofSeconds(1);
  private static final Duration LONG_TTL = Duration.ofDays(1);

  /**
   * What happens to a key. Adjacent keys have different fates. API V1 has no TTLs, so there the
   * keys with the last two fates keep their values.
   */
  private enum Fate {
    UNTOUCHED,
    OVERWRITTEN,
    DELETED,
    EXPIRED,
    EXPIRING_LATER
  }

  private record AgedRange(AdjacentKeys run, Map<Bytes, Bytes> model, long expiredNanos) {}

  private final Testbed bed;
  private final RawKv raw;
  private final SplittableRandom random;
  private final List<AgedRange> agedRanges = new ArrayList<>();
  private final AtomicLong checks = new AtomicLong();

  // The expected contents of the range that is currently being aged.
  private final Map<Bytes, Bytes> model = new HashMap<>();
  private int rangeNumber;
  private int generation;

  AgedRawKeys(Testbed bed) {
    this.bed = bed;
    // An atomic write is never resent.
    raw = bed.connections().raw().atomic();
    random = new SplittableRandom(bed.plan().seed());
  }

  /** Ages one range before the faults start, and compacts its first values into the last level. */
  AgedRawKeys preload() {
    while (agedRanges.isEmpty()) {
      Testbed.retry(this::age);
      if (generation == BURST) {
        Testbed.retry(run()::compact);
      }
    }
    return this;
  }

  void step() {
    if (agedRanges.size() < RANGES) {
      Testbed.attempt(this::age);
    }
    List<Runnable> reads = reads(agedRanges.get(random.nextInt(agedRanges.size())));
    if (!reads.isEmpty()
        && random.nextInt(3) == 0
        && Testbed.attempt(reads.get(random.nextInt(reads.size())))) {
      checks.incrementAndGet();
    }
  }

  private AdjacentKeys run() {
    Bytes prefix = Bytes.of(Keys.key("aged", rangeNumber));
    return new AdjacentKeys(
        bed,
        true,
        IntStream.range(100, 100 + KEYS)
            .mapToObj(key -> prefix.concat(Bytes.of("/" + key)))
            .toList());
  }

  private static List<Bytes> keys(AdjacentKeys run, Fate... fates) {
    return IntStream.range(0, KEYS)
        .filter(i -> List.of(fates).contains(Fate.values()[i % Fate.values().length]))
        .mapToObj(run.keys()::get)
        .toList();
  }

  private void age() {
    AdjacentKeys run = run();
    try {
      for (int i = 0; i < BURST; i++) {
        put(
            raw,
            generation == 0 ? run.keys() : keys(run, Fate.OVERWRITTEN, Fate.DELETED, Fate.EXPIRED));
        generation++;
      }
      raw.deleteAll(keys(run, Fate.DELETED));
      keys(run, Fate.DELETED).forEach(model::remove);
      if (generation >= GENERATIONS) {
        finish(run);
      }
    } catch (UndeterminedException e) {
      startNextRange();
    }
  }

  private void put(RawKv writer, List<Bytes> keys) {
    Map<Bytes, Bytes> values = new HashMap<>();
    keys.forEach(key ->
        values.put(
            key,
            key.concat(
                Bytes.of("=" + generation + ".".repeat(random.nextInt(20) == 0 ? 1_200 : 60)))));
    writer.putAll(values);
    model.putAll(values);
  }

  private void finish(AdjacentKeys run) {
    long expiredNanos = System.nanoTime();
    if (bed.api() != Api.V1) {
      put(raw.withTtl(LONG_TTL), keys(run, Fate.EXPIRING_LATER));
      put(raw.withTtl(SHORT_TTL), keys(run, Fate.EXPIRED));
      keys(run, Fate.EXPIRED).forEach(model::remove);
      expiredNanos = System.nanoTime() + SHORT_TTL.plusSeconds(2).toNanos();
    }
    agedRanges.add(new AgedRange(run, Map.copyOf(model), expiredNanos));
    startNextRange();
  }

  private void startNextRange() {
    rangeNumber++;
    generation = 0;
    model.clear();
  }

  /** Returns the read checks, or an empty list until the short TTLs have expired. */
  private List<Runnable> reads(AgedRange keys) {
    if (System.nanoTime() - keys.expiredNanos() < 0) {
      return List.of();
    }
    return List.of(
        () -> keys.run().checkGets(raw, keys.model()),
        () -> keys.run().checkBatchAndScans(raw, keys.model()),
        () -> keys.run().checkBackup(0, keys.model()),
        () -> checkChecksums(keys),
        () -> checkSwapsAndTtls(keys));
  }

  private static void checkChecksums(AgedRange keys) {
    for (AdjacentKeys.Slice slice : keys.run().slices()) {
      RawChecksumRequest.Builder request =
          RawChecksumRequest.newBuilder().setContext(slice.context());
      request.addRangesBuilder().setStartKey(slice.start()).setEndKey(slice.end());
      var sum = slice.leader().rawChecksum(request.build());
      AdjacentKeys.requireServed(!sum.hasRegionError() && sum.getError().isEmpty(), sum);
      slice.verifyChecksum("a raw checksum", sum.getTotalKvs(), sum.getChecksum(), keys.model());
    }
  }

  /** No key has itself as its value, so the compare-and-swaps fail and change nothing. */
  private void checkSwapsAndTtls(AgedRange keys) {
    for (Fate fate : Fate.values()) {
      Bytes key = keys(keys.run(), fate).get(random.nextInt(KEYS / Fate.values().length));
      Optional<Bytes> value = Optional.ofNullable(keys.model().get(key));
      assertThat(raw.compareAndSwap(key, Optional.of(key), key).previous())
          .as("what a swap finds in %s", key)
          .isEqualTo(value);
      if (bed.api() != Api.V1) {
        assertThat(raw.ttl(key).isPresent())
            .as("whether %s has a TTL", key)
            .isEqualTo(fate == Fate.EXPIRING_LATER);
      }
    }
  }

  @Override
  public long progress() {
    return checks.get();
  }

  @Override
  public void verify() {
    for (AgedRange keys : agedRanges) {
      Testbed.retry(() -> {
        AdjacentKeys.requireServed(!reads(keys).isEmpty(), "the TTLs are not over");
        reads(keys).forEach(Runnable::run);
      });
    }
    Testbed.retry(agedRanges.getFirst().run()::compact);
    reads(agedRanges.getFirst()).forEach(Testbed::retry);
  }
}
