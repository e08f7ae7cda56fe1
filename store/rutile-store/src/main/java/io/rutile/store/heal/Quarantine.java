package io.rutile.store.heal;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineReader;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The store's known corruption, as last published by its {@link Healer}, and the entry point for
 * reporting more. A replica in a quarantined range avoids leading and is reported to PD. It still
 * votes, applies and serves what it can read, since it may be the only copy. Thread-safe.
 */
public final class Quarantine {
  private final RegionDirectory directory;
  private final Mailbox<Boolean> wakeups = new Mailbox<>();
  private final ConcurrentSkipListMap<Long, Optional<String>> suspects =
      new ConcurrentSkipListMap<>();
  private final CompletableFuture<Void> reopen = new CompletableFuture<>();
  private final Queue<Corruption.Diverged> divergedReplicas = new ConcurrentLinkedQueue<>();
  private final Queue<Long> mismatchedRegions = new ConcurrentLinkedQueue<>();
  private final AtomicLong mismatches = new AtomicLong();
  private final AtomicLong repeatedMismatches = new AtomicLong();
  private final AtomicLong version = new AtomicLong();
  private volatile List<Corruption> corruptions = List.of();

  /**
   * Maps each region to the epoch version at which a read hit corruption. A split may move the bad
   * data to another region.
   */
  private final Map<Long, Long> failedReads = new ConcurrentHashMap<>();

  private final ConcurrentSkipListSet<Long> probeRequests = new ConcurrentSkipListSet<>();
  private final Map<Long, ProbeResult> probeResults = new ConcurrentHashMap<>();

  /** Whether all of a replica could be read at that epoch version. */
  private record ProbeResult(long version, boolean readable, long expiresNanos) {}

  public Quarantine(RegionDirectory directory) {
    this.directory = directory;
  }

  /**
   * Records a failed read of a replica.
   *
   * @return false if the failure is not corruption, and so is the caller's to handle
   */
  public boolean onReadFailure(long regionId, Throwable failure) {
    if (!(failure instanceof EngineException corruption
        && EngineException.isCorruption(corruption))) {
      return false;
    }
    RegionHandle handle = directory.handle(regionId);
    ReadView view = handle == null ? null : handle.view();
    if (view != null) {
      failedReads.put(regionId, view.image().version());
      probeResults.computeIfPresent(regionId, (_, last) -> last.readable() ? null : last);
    }
    suspect(regionId, corruption.dataFile());
    return true;
  }

  /**
   * Records that a consistency check found a region's replicas to differ. The first mismatch
   * schedules a recheck.
   */
  public void onReplicasDiffer(long regionId, boolean repeated) {
    mismatches.incrementAndGet();
    if (repeated) {
      repeatedMismatches.incrementAndGet();
    } else {
      mismatchedRegions.add(regionId);
      wake();
    }
  }

  /** Records that this replica has differed from the majority twice, last at {@code index}. */
  public void onDiverged(RegionImage image, long index) {
    divergedReplicas.add(
        new Corruption.Diverged(
            new KeyRange(image.start(), image.end()),
            "region "
                + image.id()
                + " differs from the majority of its replicas at index "
                + index));
    wake();
  }

  /** The number of consistency checks that have found a mismatch, on any replica. */
  public long mismatches() {
    return mismatches.get();
  }

  long repeatedMismatches() {
    return repeatedMismatches.get();
  }

  Corruption.@Nullable Diverged pollDiverged() {
    return divergedReplicas.poll();
  }

  @Nullable Long pollMismatchedRegion() {
    return mismatchedRegions.poll();
  }

  public boolean covers(RegionImage image) {
    return image.initialized() && directory.isQuarantined(image.start(), image.end());
  }

  /**
   * Whether a quarantined replica is itself corrupt, and does not merely share a file with corrupt
   * data.
   */
  public boolean isProvenCorrupt(RegionImage image) {
    return covers(image)
        && (failedReads.getOrDefault(image.id(), -1L) == image.version() || isMarkedBad(image));
  }

  /**
   * Whether the healer has recently read all of a quarantined replica without error. Requests a
   * probe if there is no recent result.
   */
  public boolean isProvenReadable(RegionImage image) {
    if (isMarkedBad(image)) {
      return false;
    }
    ProbeResult last = probeResults.get(image.id());
    if (last != null && last.version() == image.version()) {
      return last.readable();
    }
    if (probeRequests.add(image.id())) {
      wake();
    }
    return false;
  }

  /**
   * Whether a range has not diverged from the majority, and can be read in full within two
   * attempts. Blocks on disk.
   */
  public boolean isIntact(EngineReader engine, KeyRange range) {
    return corruptions.stream()
            .noneMatch(corruption ->
                corruption instanceof Corruption.Diverged && corruption.range().overlaps(range))
        && IntStream.range(0, 2).anyMatch(_ -> ReplicaProbe.run(engine, range) == null);
  }

  @Nullable Long takeProbeRequest() {
    return probeRequests.pollFirst();
  }

  void expireProbes(long nowNanos) {
    probeResults.values().removeIf(last -> nowNanos - last.expiresNanos() >= 0);
  }

  void onProbed(RegionImage image, boolean readable, long expiresNanos) {
    if (readable) {
      failedReads.remove(image.id());
    }
    probeResults.put(image.id(), new ProbeResult(image.version(), readable, expiresNanos));
    probeRequests.remove(image.id()); // The request may have been repeated during the probe.
  }

  private boolean isMarkedBad(RegionImage image) {
    return corruptions.stream().anyMatch(corruption -> marksReplicaBad(corruption, image));
  }

  private static boolean marksReplicaBad(Corruption corruption, RegionImage image) {
    return switch (corruption) {
      case Corruption.DataSst _, Corruption.MetadataSst _ -> false;
      case Corruption.Diverged _, Corruption.Unreadable _ ->
          Bytes.overlap(
              corruption.range().start(), corruption.range().end(), image.start(), image.end());
    };
  }

  /**
   * Returns the regions whose local replicas must be replaced, in ID order. Merge targets are
   * included: a replica that missed its merge is unknown to PD and waits for its target's snapshot,
   * which the quarantine rejects.
   */
  public List<Long> regionIds() {
    TreeSet<Long> ids = new TreeSet<>();
    for (KeyRange range : ranges(corruptions)) {
      directory
          .overlapping(range.start(), range.end())
          .forEach(image -> addWithTargets(image.id(), ids));
    }
    return List.copyOf(ids);
  }

  private void addWithTargets(long regionId, Set<Long> ids) {
    RegionHandle handle = directory.handle(regionId);
    if (ids.add(regionId) && handle != null && directory.handle(handle.mergedInto()) != null) {
      addWithTargets(handle.mergedInto(), ids);
    }
  }

  public boolean isEmpty() {
    return corruptions.isEmpty();
  }

  /** A counter that increases just before a corruption enters or leaves the quarantine. */
  public long version() {
    return version.get();
  }

  /** A one-line description of each corruption. */
  public List<String> causes() {
    return corruptions.stream().map(Corruption::cause).toList();
  }

  /** Completes when a repair can only finish by closing the engine and opening it again. */
  public CompletionStage<Void> reopenNeeded() {
    return reopen.minimalCompletionStage();
  }

  /** Describes any corruption in the store's own records. Only a store rebuild repairs it. */
  public Optional<String> corruptMetadata() {
    return corruptions.stream()
        .filter(Corruption.MetadataSst.class::isInstance)
        .map(Corruption::cause)
        .findFirst();
  }

  void requestReopen() {
    reopen.complete(null);
  }

  boolean isReopenNeeded() {
    return reopen.isDone();
  }

  void suspect(long regionId, Optional<String> dataFile) {
    if (suspects.putIfAbsent(regionId, dataFile) == null) {
      wake();
    }
  }

  /** The next suspected region and the file that its read failed in; null if there is none. */
  Map.@Nullable Entry<Long, Optional<String>> takeSuspect() {
    return suspects.pollFirstEntry();
  }

  boolean hasSuspects() {
    return !suspects.isEmpty();
  }

  void wake() {
    wakeups.offer(true);
  }

  Mailbox<Boolean> wakeups() {
    return wakeups;
  }

  void publish(List<Corruption> current) {
    version.incrementAndGet();
    probeResults.clear();
    if (current.size() < corruptions.size()) {
      failedReads.clear();
    }
    directory.setQuarantined(ranges(current));
    corruptions = List.copyOf(current);
  }

  public List<KeyRange> ranges() {
    return ranges(corruptions);
  }

  private static List<KeyRange> ranges(List<Corruption> corruptions) {
    return corruptions.stream().filter(Corruption::isRepairable).map(Corruption::range).toList();
  }
}
