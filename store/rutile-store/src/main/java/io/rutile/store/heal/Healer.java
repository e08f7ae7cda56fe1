package io.rutile.store.heal;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CorruptFile;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.FileIntegrity;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.Remnant;
import io.rutile.store.agent.Agent;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.Remnants;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Confirms and repairs corruption on this store:
 *
 * <ol>
 *   <li>It confirms suspected corruption and {@linkplain Quarantine quarantines} the key range.
 *   <li>It keeps asking the replicas in that range to transfer their leadership.
 *   <li>The store heartbeat reports those replicas to PD, which moves or removes them where that is
 *       safe.
 *   <li>Once no replica is left in the range, the corrupt file is dropped and the range is
 *       released. If the file holds the store's own metadata, the whole store is rebuilt instead.
 *       While such a rebuild is not possible, corrupt metadata quarantines nothing.
 *   <li>If there was no spare store, PD adds new peers here, with new IDs.
 * </ol>
 *
 * <p>A read error may be transient, so data that was only unreadable is reread at growing
 * intervals, and its range is released if a read succeeds.
 *
 * <p>Invariants: the healer never removes a replica. It drops a file only if the stored region
 * states show no replica in the file's range, and no snapshot is installed in the range until the
 * file is gone. Its findings are saved in a {@link QuarantineFile} and {@linkplain #restore
 * restored} before the first heartbeat, because PD would otherwise count a restarted store's
 * replicas as healthy.
 *
 * <p>Owned by: its own thread, which may block on disk.
 */
public final class Healer implements Agent {
  private static final Logger LOG = LoggerFactory.getLogger(Healer.class);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long MAX_REREAD_DELAY_NANOS = TimeUnit.MINUTES.toNanos(10);

  // How long the result of reading a leader transfer target's data stays valid. It expires because
  // read errors can be intermittent.
  private static final long READABLE_PROBE_TTL_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long UNREADABLE_PROBE_TTL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /**
   * The healer's dependencies.
   *
   * @param transferLeaders asks a region's leader to transfer leadership to another voter
   * @param background runs a compaction
   * @param checkConsistency starts a consistency check of a region, if this store leads it
   * @param rebuildBlocker supplies the reason, if any, why the store cannot be rebuilt
   * @param stateDir the directory of the {@link QuarantineFile}
   */
  public record Dependencies(
      KvEngine engine,
      RegionDirectory directory,
      Quarantine quarantine,
      Clock clock,
      LongConsumer transferLeaders,
      Consumer<Runnable> background,
      LongConsumer checkConsistency,
      Supplier<Duration> recheckDelay,
      Supplier<Optional<String>> rebuildBlocker,
      Path stateDir) {}

  private record Recheck(long regionId, long mismatchNanos) {}

  private record Reread(long dueNanos, long delayNanos) {}

  private final Dependencies deps;
  private final KvEngine engine;
  private final Quarantine quarantine;
  private final HealMetrics metrics;
  private final QuarantineFile quarantineFile;
  private final List<Corruption> corruptions = new ArrayList<>();

  /** When each known corruption is next read again. */
  private final Map<Corruption, Reread> rereads = new HashMap<>();

  /** Files that will be dropped when the engine is closed. */
  private final Set<String> awaitingClose = new HashSet<>();

  private final ArrayDeque<Recheck> rechecks = new ArrayDeque<>();
  private long nextNanos = Long.MAX_VALUE;

  public Healer(Dependencies deps, MetricRegistry registry) {
    this.deps = deps;
    this.engine = deps.engine();
    this.quarantine = deps.quarantine();
    this.metrics = new HealMetrics(registry, quarantine);
    this.quarantineFile = new QuarantineFile(deps.stateDir());
    engine.integrity().setSuspectListener(quarantine::wake);
    quarantine.wake(); // A compaction may have failed while the store was starting.
  }

  /**
   * Rechecks the data that was corrupt before the restart. Diverged replicas are quarantined again
   * without a check, which would need the other replicas. Call it once the peers are loaded, before
   * the first iteration.
   */
  public void restore() {
    if (!quarantineFile.load()) {
      return;
    }
    FileIntegrity integrity = engine.integrity();
    integrity.files().stream()
        .filter(quarantineFile::contains)
        .forEach(file -> integrity.verify(file.name()));
    inspectFiles();
    for (RegionImage image : deps.directory().overlapping(Bytes.EMPTY, Bytes.EMPTY)) {
      if (quarantineFile.containsDiverged(image)) {
        add(
            new Corruption.Diverged(
                new KeyRange(image.start(), image.end()),
                "region " + image.id() + " differs from the majority of its replicas"));
      }
      if (quarantineFile.containsUnreadable(image)) {
        probe(image);
      }
    }
    remnants()
        .forEach(
            remnant -> quarantineFile.restoreForRemnant(remnant.getRegion()).forEach(this::add));
  }

  @Override
  public String name() {
    return "healer";
  }

  @Override
  public Mailbox<Boolean> mailbox() {
    return quarantine.wakeups();
  }

  @Override
  public long nextRunNanos() {
    return nextNanos;
  }

  @Override
  public boolean runOnce() {
    boolean woken = false;
    while (mailbox().poll() != null) {
      woken = true;
    }
    long now = deps.clock().monotonicNanos();
    boolean due = now >= nextNanos;
    if (!woken && !due) {
      return false;
    }
    quarantine.expireProbes(now);
    int countBefore = corruptions.size();
    boolean failed = false;
    try {
      processCheckResults(now);
      inspectFiles();
      probeSuspect();
      probeTransferTarget();
      if (due || corruptions.size() > countBefore) {
        transferLeaders();
        List.copyOf(corruptions).forEach(this::removeIfUnused);
        reopenToDropFiles();
        rereadOne(now);
      }
    } catch (EngineException e) {
      LOG.warn("failed to repair corrupt data; retrying", e);
      failed = true;
    }
    quarantineFile.save(corruptions, deps.directory());
    if (corruptions.isEmpty() && rechecks.isEmpty() && !quarantine.hasSuspects() && !failed) {
      nextNanos = Long.MAX_VALUE;
    } else if (due || nextNanos == Long.MAX_VALUE) {
      nextNanos = deps.clock().monotonicNanos() + RETRY_NANOS;
    }
    return true;
  }

  /**
   * Handles the results of consistency checks. Every store that saw a mismatch schedules the
   * recheck, since any of them may be the leader by then.
   */
  private void processCheckResults(long now) {
    for (Long id = quarantine.pollMismatchedRegion();
        id != null;
        id = quarantine.pollMismatchedRegion()) {
      rechecks.add(new Recheck(id, now));
    }
    long delayNanos = deps.recheckDelay().get().toNanos();
    while (!rechecks.isEmpty() && now - rechecks.getFirst().mismatchNanos() >= delayNanos) {
      deps.checkConsistency().accept(rechecks.remove().regionId());
    }
    for (var diverged = quarantine.pollDiverged();
        diverged != null;
        diverged = quarantine.pollDiverged()) {
      KeyRange range = diverged.range();
      if (corruptions.stream()
          .noneMatch(
              old -> old instanceof Corruption.Diverged other && other.range().equals(range))) {
        add(diverged);
      }
    }
  }

  /**
   * Updates the list of corrupt files from the engine. A corrupt file may also disappear when its
   * range is destroyed or compacted.
   */
  private void inspectFiles() {
    List<CorruptFile> corrupt = engine.integrity().verifySuspects();
    List<Corruption> files =
        corrupt.stream().map(file -> Corruption.of(file, deps.rebuildBlocker())).toList();
    List<Corruption> outdated =
        corruptions.stream().filter(old -> fileOf(old) != null && !files.contains(old)).toList();
    files.forEach(this::add);
    for (Corruption old : outdated) {
      if (corrupt.contains(fileOf(old))) {
        // The file is still corrupt; only the reason why the store cannot be rebuilt has changed.
        forget(old);
      } else {
        release(old);
      }
    }
    if (engine.integrity().takeBlobCorruptionFlag()
        && corruptions.isEmpty()
        && !quarantine.hasSuspects()) {
      deps.directory().images().forEach(image -> quarantine.suspect(image.id(), Optional.empty()));
    }
  }

  /** Reads one suspected replica, unless a known corrupt file explains its failure. */
  private void probeSuspect() {
    Map.Entry<Long, Optional<String>> suspect = quarantine.takeSuspect();
    ReadView view = suspect == null ? null : viewOf(suspect.getKey());
    if (suspect == null
        || view == null
        || quarantine.covers(view.image())
        || isKnownCorrupt(suspect.getValue())) {
      return;
    }
    probe(view.image());
  }

  /**
   * Checks that one quarantined replica is readable, after a leader with corrupt data has chosen it
   * as its transfer target.
   */
  private void probeTransferTarget() {
    Long regionId = quarantine.takeProbeRequest();
    ReadView view = regionId == null ? null : viewOf(regionId);
    if (view != null) {
      RegionImage image = view.image();
      boolean readable = ReplicaProbe.run(engine, new KeyRange(image.start(), image.end())) == null;
      long validNanos = readable ? READABLE_PROBE_TTL_NANOS : UNREADABLE_PROBE_TTL_NANOS;
      quarantine.onProbed(image, readable, deps.clock().monotonicNanos() + validNanos);
    }
  }

  private void probe(RegionImage image) {
    KeyRange range = new KeyRange(image.start(), image.end());
    if (ReplicaProbe.run(engine, range) == null) {
      return;
    }
    // Replace the replica only if the failure repeats.
    EngineException failure = ReplicaProbe.run(engine, range);
    inspectFiles();
    if (failure != null && !isKnownCorrupt(failure.dataFile())) {
      add(new Corruption.Unreadable(range, "region " + image.id() + ": " + failure.getMessage()));
    }
  }

  /** Rereads at most one corrupt item per call, since a failing disk may be slow to respond. */
  private void rereadOne(long now) {
    for (Corruption corruption : corruptions) {
      Reread reread = Objects.requireNonNull(rereads.get(corruption));
      if (now - reread.dueNanos() >= 0) {
        scheduleReread(corruption, Math.min(2 * reread.delayNanos(), MAX_REREAD_DELAY_NANOS));
        if (isReadableAgain(corruption)) {
          onReadableAgain(corruption);
        }
        return;
      }
    }
  }

  private void scheduleReread(Corruption corruption, long delayNanos) {
    rereads.put(corruption, new Reread(deps.clock().monotonicNanos() + delayNanos, delayNanos));
  }

  private boolean isReadableAgain(Corruption corruption) {
    return switch (corruption) {
      case Corruption.DataSst data -> engine.integrity().recheck(data.file());
      case Corruption.MetadataSst metadata ->
          !quarantine.isReopenNeeded() && engine.integrity().recheck(metadata.file());
      case Corruption.Unreadable replica -> ReplicaProbe.run(engine, replica.range()) == null;
      case Corruption.Diverged _ -> false;
    };
  }

  private void onReadableAgain(Corruption corruption) {
    forget(corruption);
    LOG.atWarn().addKeyValue("cause", corruption.cause()).log("data is readable again; keeping it");
    if (corruption instanceof Corruption.Unreadable) {
      // The corrupt value may merely have been overwritten.
      deps.background().accept(() -> compact(corruption.range()));
    }
  }

  private boolean isKnownCorrupt(Optional<String> dataFile) {
    return corruptions.stream()
        .map(Healer::fileOf)
        .anyMatch(file -> file != null && dataFile.equals(Optional.of(file.name())));
  }

  private void transferLeaders() {
    for (long regionId : quarantine.regionIds()) {
      ReadView view = viewOf(regionId);
      if (view != null && view.leader()) {
        deps.transferLeaders().accept(regionId);
      }
    }
  }

  private void removeIfUnused(Corruption corruption) {
    switch (corruption) {
      case Corruption.DataSst file -> {
        if (!awaitingClose.contains(file.file().name()) && isUnused(file.range())) {
          drop(file);
        }
      }
      case Corruption.Unreadable replica -> {
        if (isUnused(replica.range())) {
          release(replica);
          deps.background().accept(() -> compact(replica.range()));
        }
      }
      case Corruption.Diverged replica -> {
        if (isUnused(replica.range())) {
          release(replica);
        }
      }
      case Corruption.MetadataSst _ -> {
        // The stored region states may be unreadable, so they are not checked. The rebuild checks
        // with PD before it moves any data out of the way.
        if (corruption.isRepairable() && hasNoData()) {
          quarantine.requestReopen();
        }
      }
    }
  }

  /**
   * Whether the store has no peers and no remnants (data of removed peers). Data can pass from a
   * peer to a remnant and back, so the region directory is checked both before and after the
   * remnants.
   */
  private boolean hasNoData() {
    return deps.directory().isFree(Bytes.EMPTY, Bytes.EMPTY)
        && remnants().isEmpty()
        && deps.directory().isFree(Bytes.EMPTY, Bytes.EMPTY);
  }

  /**
   * Returns the store's remnants (data of removed peers). Empty if their records are corrupt, since
   * no recovery could use them.
   */
  private List<Remnant> remnants() {
    try {
      return Remnants.overlapping(engine, Bytes.EMPTY, Bytes.EMPTY);
    } catch (EngineException e) {
      if (!EngineException.isCorruption(e)) {
        throw e;
      }
      return List.of();
    }
  }

  /**
   * Whether the range has no replica and no data of a removed peer. A range can be missing from the
   * region directory while a split or a snapshot changes its owner, so the stored region states are
   * checked too. They are checked last, because a snapshot keeps its range reserved in the
   * directory until its state is stored.
   */
  private boolean isUnused(KeyRange range) {
    return deps.directory().isFree(range.start(), range.end())
        && Remnants.overlapping(engine, range.start(), range.end()).isEmpty()
        && LocalRecords.regionStates(engine).stream()
            .filter(state -> state.getState() != PeerState.Tombstone)
            .noneMatch(state ->
                Bytes.overlap(
                    range.start(),
                    range.end(),
                    state.getRegion().getStartKey().toByteArray(),
                    state.getRegion().getEndKey().toByteArray()));
  }

  private void drop(Corruption.DataSst corruption) {
    CorruptFile file = corruption.file();
    engine.sync(); // Sync first, so that a crash cannot restore a replica whose data was dropped.
    FileIntegrity.DropResult outcome = engine.integrity().drop(file);
    if (outcome == FileIntegrity.DropResult.LATER) {
      return;
    }
    try (WriteBatch batch = engine.newWriteBatch()) {
      corruption.deleteKeys(batch);
      engine.write(batch, true);
    }
    if (outcome == FileIntegrity.DropResult.DONE) {
      release(corruption);
    } else {
      LOG.atWarn()
          .addKeyValue("file", file.name())
          .log("corrupt file is no longer used and will be dropped when the store restarts");
      awaitingClose.add(file.name());
    }
  }

  /**
   * Requests an engine reopen to drop corrupt files, unless the store has corrupt metadata and
   * cannot be rebuilt, since it might not start again.
   */
  private void reopenToDropFiles() {
    if (!awaitingClose.isEmpty() && corruptions.stream().allMatch(Corruption::isRepairable)) {
      quarantine.requestReopen();
    }
  }

  /** Compacts the range, since blob GC fails on a corrupt value until compaction drops its key. */
  private void compact(KeyRange range) {
    try {
      for (Cf cf : Cf.data()) {
        engine.compactRange(cf, DataKeys.of(range.start()), DataKeys.endOf(range.end()), false);
      }
    } catch (EngineException e) {
      LOG.warn("failed to compact the range of a corrupt replica", e);
    }
  }

  private void add(Corruption corruption) {
    if (corruptions.contains(corruption)) {
      return;
    }
    corruptions.add(corruption);
    scheduleReread(corruption, RETRY_NANOS);
    quarantine.publish(corruptions);
    metrics.onFound(corruption);
    LOG.atError()
        .addKeyValue("cause", corruption.cause())
        .addKeyValue("corrupt_replicas", quarantine.regionIds().size())
        .log(
            corruption.isRepairable()
                ? "corruption confirmed; asking PD to replace the affected replicas"
                : "corruption confirmed; keeping the replicas until the store can be rebuilt");
  }

  private void forget(Corruption corruption) {
    corruptions.remove(corruption);
    rereads.remove(corruption);
    quarantine.publish(corruptions);
  }

  private void release(Corruption corruption) {
    forget(corruption);
    metrics.onRemoved(corruption);
    LOG.atInfo().addKeyValue("cause", corruption.cause()).log("corrupt data removed");
  }

  private @Nullable ReadView viewOf(long regionId) {
    RegionHandle handle = deps.directory().handle(regionId);
    return handle == null ? null : handle.view();
  }

  private static @Nullable CorruptFile fileOf(Corruption corruption) {
    return switch (corruption) {
      case Corruption.DataSst data -> data.file();
      case Corruption.MetadataSst metadata -> metadata.file();
      case Corruption.Unreadable _, Corruption.Diverged _ -> null;
    };
  }
}
