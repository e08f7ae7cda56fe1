package io.rutile.engine.staging;

import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Shares one snapshot of an engine, and the cursors that it pools, until the engine {@linkplain
 * KvEngine#changeCount changes}. Thread-safe and lock-free.
 */
final class SharedSnapshots {
  private final KvEngine engine;
  private final AtomicReference<@Nullable SharedSnapshot> current = new AtomicReference<>();

  SharedSnapshots(KvEngine engine) {
    this.engine = engine;
  }

  /** Returns a snapshot that includes every finished write. The caller must release it. */
  SharedSnapshot acquire() {
    while (true) {
      SharedSnapshot existing = current.get();
      long changes = engine.changeCount();
      if (existing != null && existing.changes == changes && existing.retain()) {
        return existing;
      }
      SharedSnapshot created = new SharedSnapshot(engine.snapshot(), changes);
      if (current.compareAndSet(existing, created)) {
        if (existing != null) {
          existing.retire();
        }
        return created;
      }
      // Another thread installed its snapshot first, and only one of the two may be used. One may
      // include an in-flight write that the other lacks, and once a reader has seen that write, no
      // later reader may miss it.
      created.snapshot.close();
    }
  }

  /** Releases the shared snapshot, whose cursors pin memtables and files. */
  void trim() {
    SharedSnapshot existing = current.get();
    if (existing != null) {
      existing.retire();
    }
  }

  /** A reference-counted snapshot, which is closed by its last user. */
  static final class SharedSnapshot {
    final EngineSnapshot snapshot;

    /** The engine's change count, read before the snapshot was taken. */
    final long changes;

    /** Starts at two: one for the first reader, and one held while this is the current snapshot. */
    private final AtomicInteger users = new AtomicInteger(2);

    private final AtomicBoolean retired = new AtomicBoolean();

    private SharedSnapshot(EngineSnapshot snapshot, long changes) {
      this.snapshot = snapshot;
      this.changes = changes;
    }

    private boolean retain() {
      for (int count = users.get(); count > 0 && !retired.get(); count = users.get()) {
        if (users.compareAndSet(count, count + 1)) {
          return true;
        }
      }
      return false;
    }

    private void retire() {
      if (retired.compareAndSet(false, true)) {
        snapshot.stopPooling(); // A paused scan may hold the snapshot for minutes.
        release();
      }
    }

    void release() {
      if (users.decrementAndGet() == 0) {
        snapshot.close();
      }
    }
  }
}
