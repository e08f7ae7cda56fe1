package io.rutile.engine.staging;

import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Shares one snapshot of an engine, and the cursors that it pools, until the engine {@linkplain
 * KvEngine#changes changes}. Thread-safe and lock-free.
 */
final class SharedSnapshots {
  private final KvEngine engine;
  private final AtomicReference<@Nullable Shared> current = new AtomicReference<>();

  SharedSnapshots(KvEngine engine) {
    this.engine = engine;
  }

  /** Returns a snapshot that includes every finished write. The caller must release it. */
  Shared acquire() {
    while (true) {
      Shared held = current.get();
      long changes = engine.changes();
      if (held != null && held.changes == changes && held.retain()) {
        return held;
      }
      Shared created = new Shared(engine.snapshot(), changes);
      if (current.compareAndSet(held, created)) {
        if (held != null) {
          held.retire();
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
    Shared held = current.get();
    if (held != null) {
      held.retire();
    }
  }

  /** A reference-counted snapshot, which is closed by its last user. */
  static final class Shared {
    final EngineSnapshot snapshot;

    /** The engine's change count, read before the snapshot was taken. */
    final long changes;

    /**
     * Starts with two references: the first reader's, and the one held while this is the current
     * snapshot.
     */
    private final AtomicInteger users = new AtomicInteger(2);

    private final AtomicBoolean retired = new AtomicBoolean();

    private Shared(EngineSnapshot snapshot, long changes) {
      this.snapshot = snapshot;
      this.changes = changes;
    }

    private boolean retain() {
      for (int held = users.get(); held > 0 && !retired.get(); held = users.get()) {
        if (users.compareAndSet(held, held + 1)) {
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
