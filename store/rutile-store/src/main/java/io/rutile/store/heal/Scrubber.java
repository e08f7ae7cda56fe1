package io.rutile.store.heal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.FileIntegrity.DataFile;
import io.rutile.engine.api.KvEngine;
import io.rutile.store.agent.Agent;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.heal.ScrubRecord.Phase;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.settings.ScrubConfig;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for corruption before a read hits it. A scrub verifies every SST file of the store, then
 * runs a consistency check on each region that the store leads, which also reads the replicas' blob
 * files. Findings go to the {@link Healer}.
 *
 * <p>It checks one file or region at a time, then pauses to stay within its rate limit. Files that
 * are written during a scrub are left to the next one.
 *
 * <p>Owned by: its own thread, which may block on disk. Any thread may call {@link #request} and
 * {@link #status}.
 */
public final class Scrubber implements Agent {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

  /** The delay after startup before a store's first scrub. */
  private static final long FIRST_DELAY_NANOS = TimeUnit.HOURS.toNanos(1);

  /** How soon an idle scrubber notices a changed interval. */
  private static final long POLL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final long MIN_BYTES_PER_SECOND = 1 << 20;

  /**
   * The minimum size charged for a file or region, since even an empty one costs a wakeup or a Raft
   * entry.
   */
  private static final long MIN_STEP_BYTES = 1 << 20;

  /** Orders file names by number. Length comes first, as numbers are padded only to six digits. */
  private static final Comparator<String> FILE_ORDER =
      Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

  /**
   * The scrubber's dependencies.
   *
   * @param checkConsistency runs a region's consistency check; completes once this store has hashed
   *     its replica
   */
  public record Dependencies(
      KvEngine engine,
      RegionDirectory directory,
      Clock clock,
      Supplier<ScrubConfig> config,
      LongFunction<CompletionStage<Void>> checkConsistency) {}

  /** Commands for the scrubber; never lost. */
  public enum Event {
    REQUESTED,
    COMPARED,
    NOT_COMPARED
  }

  private final Dependencies deps;
  private final Clock clock;
  private final Mailbox<Event> mailbox = new Mailbox<>();
  private final ArrayDeque<DataFile> files = new ArrayDeque<>();
  private final long openedNanos;
  private volatile ScrubStatus status;
  private ScrubRecord record;
  private long nextNanos;

  // State of the running scrub.
  private boolean planned;
  private boolean requested;
  private boolean comparing;
  private boolean lastRegionChecked;
  private long totalBytes;
  private long doneBytes;
  private long verified;
  private long compared;
  private long skipped;

  public Scrubber(Dependencies deps, MetricRegistry registry) {
    this.deps = deps;
    this.clock = deps.clock();
    this.record = ScrubRecord.read(deps.engine());
    this.openedNanos = clock.monotonicNanos();
    this.nextNanos = openedNanos + POLL_NANOS;
    this.status =
        new ScrubStatus(record.phase() != Phase.IDLE, 0, 0, 0, 0, record.finishedMillis());
    registry
        .gauge(
            "rutile_scrub_finished_timestamp_seconds",
            "When the last scrub finished, in Unix time; 0 if none has.")
        .labels()
        .setSource(() -> status.finishedMillis() / 1e3);
    registry
        .gauge("rutile_scrub_progress", "Progress of the running scrub, from 0 to 1.")
        .labels()
        .setSource(() -> status.percent() / 1e2);
  }

  /** Starts a scrub at the full rate. If a periodic scrub is running, it starts over. */
  public void request() {
    mailbox.offer(Event.REQUESTED);
  }

  public ScrubStatus status() {
    return status;
  }

  @Override
  public String name() {
    return "scrub";
  }

  @Override
  public Mailbox<Event> mailbox() {
    return mailbox;
  }

  @Override
  public long nextRunNanos() {
    return comparing ? Long.MAX_VALUE : nextNanos;
  }

  @Override
  public boolean runOnce() {
    Event event = mailbox.poll();
    if (event == null && (comparing || clock.monotonicNanos() < nextNanos)) {
      return false;
    }
    try {
      if (event == null) {
        step();
      } else {
        handle(event);
      }
    } catch (EngineException e) {
      LOG.warn("scrub step failed", e);
      skipped++;
      nextNanos = clock.monotonicNanos() + POLL_NANOS;
    }
    boolean running = record.phase() != Phase.IDLE;
    int percent = running ? (int) Math.min(99, 100 * doneBytes / Math.max(1, totalBytes)) : 0;
    status =
        new ScrubStatus(running, percent, verified, compared, skipped, record.finishedMillis());
    return true;
  }

  private void handle(Event event) {
    switch (event) {
      case REQUESTED -> {
        if (!requested) {
          requested = true;
          begin();
        }
      }
      case COMPARED -> compared++;
      case NOT_COMPARED -> skipped++;
    }
    comparing &= event == Event.REQUESTED;
  }

  private void step() {
    nextNanos = clock.monotonicNanos() + POLL_NANOS;
    if (!requested && deps.config().get().interval().isZero()) {
      return;
    }
    if (record.phase() != Phase.IDLE && !planned) {
      plan();
    }
    switch (record.phase()) {
      case IDLE -> {
        if (isDue()) {
          begin();
        }
      }
      case FILES -> verifyNextFile();
      case REGIONS -> compareNextRegion();
    }
  }

  private boolean isDue() {
    long intervalMillis = deps.config().get().interval().toMillis();
    if (record.startedMillis() == 0) {
      long upNanos = clock.monotonicNanos() - openedNanos;
      return upNanos >= Math.min(FIRST_DELAY_NANOS, TimeUnit.MILLISECONDS.toNanos(intervalMillis));
    }
    // A start time far in the future means that the clock was wrong, so it also counts as due.
    return Math.abs(clock.wallMillis() - record.startedMillis()) >= intervalMillis;
  }

  private void begin() {
    record = new ScrubRecord(clock.wallMillis(), record.finishedMillis(), Phase.FILES, Bytes.EMPTY);
    planned = false;
    lastRegionChecked = false;
    verified = 0;
    compared = 0;
    skipped = 0;
    doneBytes = 0;
    nextNanos = clock.monotonicNanos();
    LOG.atInfo().addKeyValue("requested", requested).log("scrub started");
  }

  /** Computes the scrub's total size, and the work that remains after a restart. */
  private void plan() {
    files.clear();
    totalBytes = 0;
    doneBytes = 0;
    boolean inFiles = record.phase() == Phase.FILES;
    String last = new String(record.position(), UTF_8);
    for (DataFile file :
        deps.engine().integrity().files().stream()
            .sorted(Comparator.comparing(DataFile::name, FILE_ORDER))
            .toList()) {
      boolean pending = inFiles && FILE_ORDER.compare(file.name(), last) > 0;
      if (pending) {
        files.add(file);
      }
      count(file.bytes(), pending);
    }
    for (RegionImage image : deps.directory().images()) {
      if (isLeader(image)) {
        count(sizeOf(image), inFiles || Bytes.compare(image.start(), record.position()) >= 0);
      }
    }
    planned = true;
  }

  private void count(long bytes, boolean pending) {
    totalBytes += Math.max(bytes, MIN_STEP_BYTES);
    doneBytes += pending ? 0 : Math.max(bytes, MIN_STEP_BYTES);
  }

  private void verifyNextFile() {
    DataFile file = files.poll();
    if (file == null) {
      save(record.withPosition(Phase.REGIONS, Bytes.EMPTY));
      nextNanos = clock.monotonicNanos();
      return;
    }
    pace(file.bytes());
    deps.engine().integrity().verify(file.name());
    verified++;
    save(record.withPosition(Phase.FILES, file.name().getBytes(UTF_8)));
  }

  /**
   * Starts a consistency check of the next region. The last region has no next key to save, so a
   * flag marks it as done, and it is checked again after a restart.
   */
  private void compareNextRegion() {
    RegionImage next =
        deps.directory().overlapping(record.position(), Bytes.EMPTY).stream()
            .filter(this::isLeader)
            .findFirst()
            .orElse(null);
    if (next == null || lastRegionChecked) {
      finish();
      return;
    }
    pace(sizeOf(next));
    lastRegionChecked = next.end().length == 0;
    save(record.withPosition(Phase.REGIONS, lastRegionChecked ? next.start() : next.end()));
    comparing = true;
    Async.whenComplete(
        deps.checkConsistency().apply(next.id()),
        (_, failure) -> mailbox.offer(failure == null ? Event.COMPARED : Event.NOT_COMPARED));
  }

  private void finish() {
    requested = false;
    save(new ScrubRecord(record.startedMillis(), clock.wallMillis(), Phase.IDLE, Bytes.EMPTY));
    LOG.atInfo()
        .addKeyValue("files", verified)
        .addKeyValue("regions", compared)
        .addKeyValue("skipped", skipped)
        .log("scrub finished");
  }

  private void pace(long bytes) {
    ScrubConfig config = deps.config().get();
    double rate = (double) config.maxBytesPerSecond();
    if (!requested) {
      double requiredRate = totalBytes / (config.interval().toMillis() / 2e3);
      rate = Math.min(rate, Math.max(requiredRate, (double) MIN_BYTES_PER_SECOND));
    }
    long chargedBytes = Math.max(bytes, MIN_STEP_BYTES);
    doneBytes += chargedBytes;
    nextNanos = clock.monotonicNanos() + (long) (chargedBytes / rate * 1e9);
  }

  private void save(ScrubRecord changed) {
    record = changed;
    changed.write(deps.engine());
  }

  private boolean isLeader(RegionImage image) {
    RegionHandle handle = deps.directory().handle(image.id());
    ReadView view = handle == null ? null : handle.view();
    return view != null && view.leader();
  }

  private long sizeOf(RegionImage image) {
    long bytes = 0;
    for (Cf cf : Cf.data()) {
      bytes +=
          deps.engine()
              .approximateSize(cf, DataKeys.of(image.start()), DataKeys.endOf(image.end()));
    }
    return bytes;
  }
}
