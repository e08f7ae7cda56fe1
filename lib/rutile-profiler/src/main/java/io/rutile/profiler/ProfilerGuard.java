package io.rutile.profiler;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import one.profiler.AsyncProfiler;
import org.jspecify.annotations.Nullable;

/**
 * Profiles this process while the guard is open. Call {@link #start}, run the workload, and get the
 * report from {@link #stop}.
 *
 * <pre>{@code
 * try (ProfilerGuard guard = ProfilerGuard.start(99)) {
 *   work();
 *   Files.write(Path.of("profile.html"), guard.stop().flameGraph());
 * }
 * }</pre>
 *
 * <p>Stacks are sampled by async-profiler, which sees Java, native and, where the kernel allows it,
 * kernel frames, and does not wait for safepoints. Its {@code cpu} event needs performance
 * counters; where they are forbidden the per-thread CPU timer is used instead, which loses only
 * kernel frames.
 *
 * <p>The profiler locates the JVM's structures through the calling thread, which does not work on a
 * virtual thread. Every call to it is therefore made on a short-lived platform thread, so callers
 * may be of either kind.
 *
 * <p>Invariant: at most one guard is open in a process, because the profiler is one per process.
 * Methods may be called by any thread, by one thread at a time.
 */
public final class ProfilerGuard implements AutoCloseable {
  /** TiKV's default. It does not align with common timers, so periodic work is not oversampled. */
  public static final int DEFAULT_FREQUENCY = 99;

  /** Above this, the profiler's own overhead would dominate the profile. */
  public static final int MAX_FREQUENCY = 10_000;

  private static final AtomicBoolean RUNNING = new AtomicBoolean();

  /** The CPU sampling events in order of preference. The first that the system permits is used. */
  private static final List<String> CPU_EVENTS = List.of("cpu", "ctimer", "itimer");

  private final AsyncProfiler profiler;
  private final ProfileEvent event;
  private final Path recording;
  private boolean sampling = true;
  private boolean closed;

  private ProfilerGuard(AsyncProfiler profiler, ProfileEvent event, Path recording) {
    this.profiler = profiler;
    this.event = event;
    this.recording = recording;
  }

  /** Starts a CPU profile; see {@link #start(ProfileEvent, int)}. */
  public static ProfilerGuard start(int samplesPerSecond) {
    return start(ProfileEvent.CPU, samplesPerSecond);
  }

  /**
   * Starts sampling.
   *
   * @param samplesPerSecond for a CPU profile, the samples of each running thread per second of CPU
   *     time, 1..{@value #MAX_FREQUENCY}
   * @throws ProfilerException if a profile is already running, the frequency is out of bounds, or
   *     the platform has no profiler
   */
  public static ProfilerGuard start(ProfileEvent event, int samplesPerSecond) {
    if (samplesPerSecond < 1 || samplesPerSecond > MAX_FREQUENCY) {
      throw ProfilerException.outOfBounds(samplesPerSecond);
    }
    if (!RUNNING.compareAndSet(false, true)) {
      throw ProfilerException.alreadyRunning();
    }
    @Nullable Path recording = null;
    try {
      Path file = Files.createTempFile(WorkDirectory.path(), "rutile-profile", ".jfr");
      recording = file;
      AsyncProfiler profiler =
          onPlatformThread(() -> {
            AsyncProfiler loaded = load();
            startFirstAllowed(loaded, event, file, samplesPerSecond);
            return loaded;
          });
      return new ProfilerGuard(profiler, event, file);
    } catch (IOException e) {
      release(recording);
      throw ProfilerException.failed(
          "failed to create the recording file (" + WorkDirectory.hint() + ")", e);
    } catch (RuntimeException e) {
      release(recording);
      throw e;
    }
  }

  /** Ends sampling and reads the report. */
  public ProfileReport stop() {
    endSampling();
    try {
      return ProfileReport.read(event, recording);
    } catch (IOException e) {
      throw ProfilerException.failed("failed to read the recorded profile", e);
    }
  }

  /** Stops sampling if necessary, and deletes the recording. */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    try {
      endSampling();
    } finally {
      release(recording);
    }
  }

  private void endSampling() {
    if (sampling) {
      sampling = false;
      onPlatformThread(() -> {
        profiler.stop();
        return profiler;
      });
    }
  }

  private static AsyncProfiler onPlatformThread(Supplier<AsyncProfiler> action) {
    CompletableFuture<AsyncProfiler> done = new CompletableFuture<>();
    Thread control =
        new Thread(
            () -> {
              try {
                done.complete(action.get());
              } catch (RuntimeException | Error e) {
                done.completeExceptionally(e);
              }
            },
            "profiler-control");
    control.setDaemon(true);
    control.start();
    try {
      return done.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof ProfilerException failure) {
        throw failure;
      }
      throw ProfilerException.failed("the profiler failed", Objects.requireNonNull(e.getCause()));
    }
  }

  private static AsyncProfiler load() {
    try {
      return AsyncProfiler.getInstance();
    } catch (IllegalStateException | UnsatisfiedLinkError e) {
      throw ProfilerException.failed(
          "failed to load async-profiler (" + WorkDirectory.hint() + ")", e);
    }
  }

  private static void startFirstAllowed(
      AsyncProfiler profiler, ProfileEvent event, Path recording, int frequency) {
    IllegalStateException lastFailure = null;
    for (String command : commands(event, frequency)) {
      try {
        profiler.execute("start,jfr," + command + ",file=" + recording);
        return;
      } catch (IllegalStateException e) {
        lastFailure = e;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    throw ProfilerException.failed(
        "no CPU sampling method is permitted on this system", Objects.requireNonNull(lastFailure));
  }

  /** The profiler options that can record the event, in order of preference. */
  private static List<String> commands(ProfileEvent event, int frequency) {
    if (event == ProfileEvent.ALLOCATION) {
      return List.of("event=alloc");
    }
    if (event == ProfileEvent.LOCK) {
      return List.of("event=lock");
    }
    String interval = ",interval=" + 1_000_000_000L / frequency;
    return CPU_EVENTS.stream().map(name -> "event=" + name + interval).toList();
  }

  /** Deletes the recording, and allows the next profile to start. */
  private static void release(@Nullable Path recording) {
    try {
      if (recording != null) {
        Files.deleteIfExists(recording);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      RUNNING.set(false);
    }
  }
}
