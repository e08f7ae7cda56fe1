package io.rutile.verify.cluster;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageException;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.proto.backup.Local;
import io.rutile.proto.backup.StorageBackend;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * In-memory object storage, for fibers. Every request takes time. During an outage, requests from
 * one store or from all callers are slow or fail, and a failed write may still have been stored. A
 * backend's local path is a prefix in the bucket.
 */
final class SimBucket {
  /** The caller index of a client that is not a store. */
  static final int CLIENT = -1;

  private static final int ALL_CALLERS = -2;
  private static final long MAX_LATENCY_NANOS = 20 * SimWorld.MILLI;
  private static final long MAX_SLOW_LATENCY_NANOS = 6 * SimWorld.SECOND;
  private static final long MAX_OUTAGE_NANOS = 25 * SimWorld.SECOND;

  private enum Health {
    HEALTHY,
    SLOW,
    FLAKY,
    DOWN
  }

  private final NavigableMap<String, byte[]> objects = new TreeMap<>();
  private final SplittableRandom random;
  private final Probes probes;
  private BiConsumer<String, byte[]> onStored = (name, content) -> {};
  private Health health = Health.HEALTHY;
  private int affectedCaller = ALL_CALLERS;
  private boolean unreachable;
  private long traceHash;

  SimBucket(SplittableRandom random, Probes probes) {
    this.random = random;
    this.probes = probes;
  }

  static StorageBackend backend(String prefix) {
    return StorageBackend.newBuilder().setLocal(Local.newBuilder().setPath(prefix)).build();
  }

  /**
   * @param caller the index of a store, or {@link #CLIENT}
   */
  StorageOpener opener(int caller) {
    return backend ->
        backend.hasLocal()
            ? new Folder(backend.getLocal().getPath() + "/", caller)
            : StorageOpener.REAL.open(backend);
  }

  /** Sets a listener that receives each object, with its full name, when it becomes durable. */
  void onStored(BiConsumer<String, byte[]> listener) {
    onStored = listener;
  }

  /** Returns the object with this full name, without delay or failure. */
  byte @Nullable [] peek(String name) {
    return objects.get(name);
  }

  /** A hash of the names of all stored objects, in order. */
  long traceHash() {
    return traceHash;
  }

  /** Injects outages until the deadline. */
  void startFaults(SimWorld world, long untilNanos) {
    world.start(
        "bucket-trouble",
        self -> {
          while (world.now() < untilNanos) {
            health = random.nextBoolean() ? Health.HEALTHY : Health.values()[random.nextInt(1, 4)];
            affectedCaller =
                random.nextBoolean() ? ALL_CALLERS : random.nextInt(world.cluster.size());
            self.sleepBefore(random.nextLong(MAX_OUTAGE_NANOS), untilNanos);
          }
          health = Health.HEALTHY;
        });
  }

  /** Fails every request for {@code nanos}, and blocks the calling fiber until then. */
  void failFor(long nanos) {
    unreachable = true;
    Fiber.current().sleep(nanos);
    unreachable = false;
  }

  /** Simulates the delay, and possibly the failure, of a request or its response. */
  private void simulateTransit(int caller, String name) {
    Health callerHealth =
        affectedCaller == ALL_CALLERS || affectedCaller == caller ? health : Health.HEALTHY;
    if (callerHealth == Health.SLOW) {
      probes.hit("storage slow");
    }
    Fiber.current()
        .sleep(
            random.nextLong(
                callerHealth == Health.SLOW ? MAX_SLOW_LATENCY_NANOS : MAX_LATENCY_NANOS));
    if (unreachable
        || callerHealth == Health.DOWN
        || (callerHealth == Health.FLAKY && random.nextInt(4) == 0)) {
      probes.hit("storage failed");
      throw StorageException.transientFailure(
          name + " timed out", new IOException("simulated outage"));
    }
  }

  private final class Folder implements ObjectStorage {
    private final String prefix;
    private final int caller;

    Folder(String prefix, int caller) {
      this.prefix = prefix;
      this.caller = caller;
    }

    @Override
    public void write(String name, Path file) {
      try {
        write(name, Files.readAllBytes(file));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void write(String name, byte[] content) {
      simulateTransit(caller, name);
      objects.put(prefix + name, content);
      traceHash = 31 * traceHash + name.hashCode();
      onStored.accept(prefix + name, content);
      simulateTransit(caller, name);
    }

    @Override
    public InputStream read(String name, long offset) {
      byte[] content = read(name);
      return new ByteArrayInputStream(content, Math.toIntExact(offset), content.length);
    }

    @Override
    public byte[] read(String name) {
      simulateTransit(caller, name);
      byte[] content = objects.get(prefix + name);
      if (content == null) {
        throw StorageException.notFound(name, new NoSuchFileException(prefix + name));
      }
      return content.clone();
    }

    @Override
    public long size(String name) {
      return read(name).length;
    }

    @Override
    public boolean exists(String name) {
      simulateTransit(caller, name);
      return objects.containsKey(prefix + name);
    }

    @Override
    public List<String> list(String start) {
      simulateTransit(caller, start);
      return objects.tailMap(prefix + start).keySet().stream()
          .takeWhile(name -> name.startsWith(prefix + start))
          .map(name -> name.substring(prefix.length()))
          .toList();
    }

    @Override
    public void delete(String name) {
      simulateTransit(caller, name);
      objects.remove(prefix + name);
      simulateTransit(caller, name);
    }

    @Override
    public void close() {}
  }
}
