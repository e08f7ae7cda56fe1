package io.rutile.importer;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.errorpb.ServerIsBusy;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.SwitchMode;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Admission control for ingests. An ingest is rejected while a client has suspended imports, while
 * the engine has too many L0 files in normal mode, or while another call is ingesting the same
 * file. Thread-safe; guarded by its monitor.
 */
public final class Admission {
  private static final Duration MAX_SUSPENSION = Duration.ofHours(6);

  private final KvEngine engine;
  private final Clock clock;
  private final Set<ByteString> inFlight = new HashSet<>();
  private volatile ImportSettings settings;
  private long importUntilNanos;
  private boolean importing;
  private long suspendedUntilNanos;
  private boolean suspended;

  Admission(KvEngine engine, Clock clock, ImportSettings settings) {
    this.engine = engine;
    this.clock = clock;
    this.settings = settings;
  }

  void setSettings(ImportSettings newSettings) {
    settings = newSettings;
  }

  /** Switches the mode. Import mode expires after a timeout, unless the client renews it. */
  public synchronized void switchMode(SwitchMode mode) {
    importing = mode == SwitchMode.Import;
    importUntilNanos = clock.monotonicNanos() + settings.modeTimeout().toNanos();
  }

  public synchronized SwitchMode mode() {
    importing &= clock.monotonicNanos() - importUntilNanos < 0;
    return importing ? SwitchMode.Import : SwitchMode.Normal;
  }

  /**
   * Suspends ingests, or resumes them if {@code seconds} is 0. Returns whether they were already
   * suspended.
   */
  public synchronized boolean suspend(long seconds) {
    if (Long.compareUnsigned(seconds, MAX_SUSPENSION.toSeconds()) > 0) {
      throw ImportException.badFormat("imports can be suspended for at most six hours");
    }
    boolean wasSuspended = remainingSuspensionNanos() > 0;
    suspended = seconds > 0;
    suspendedUntilNanos = clock.monotonicNanos() + TimeUnit.SECONDS.toNanos(seconds);
    return wasSuspended;
  }

  private long remainingSuspensionNanos() {
    return suspended ? Math.max(0, suspendedUntilNanos - clock.monotonicNanos()) : 0;
  }

  /**
   * Marks the files as in flight until {@link #end} and returns null, or returns an error if the
   * ingest is rejected.
   */
  synchronized @Nullable Error begin(List<SSTMeta> files) {
    long remainingNanos = remainingSuspensionNanos();
    if (remainingNanos > 0) {
      return busy("imports are suspended", TimeUnit.NANOSECONDS.toMillis(remainingNanos) + 1);
    }
    if (mode() == SwitchMode.Normal
        && engine.basicStatistics().level0Files() + inFlight.size() >= settings.level0Files()) {
      return busy("too many sst files are ingesting", 0);
    }
    Set<ByteString> keys = new HashSet<>();
    for (SSTMeta file : files) {
      keys.add(key(file));
    }
    if (keys.stream().anyMatch(inFlight::contains)) {
      return Error.newBuilder().setMessage("ingest file conflict").build();
    }
    inFlight.addAll(keys);
    return null;
  }

  synchronized void end(List<SSTMeta> files) {
    files.forEach(file -> inFlight.remove(key(file)));
  }

  /** Returns a file's unique key. It includes the CF, as files of different CFs share a UUID. */
  private static ByteString key(SSTMeta file) {
    return file.getUuid().concat(file.getCfNameBytes());
  }

  private static Error busy(String reason, long backoffMillis) {
    return Error.newBuilder()
        .setMessage("server is busy: " + reason)
        .setServerIsBusy(ServerIsBusy.newBuilder().setReason(reason).setBackoffMs(backoffMillis))
        .build();
  }
}
