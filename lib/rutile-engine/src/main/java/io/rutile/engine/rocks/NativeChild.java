package io.rutile.engine.rocks;

import io.rutile.engine.handle.UseGate;

/**
 * A native object that must not outlive its engine: a snapshot, a cursor, an SST reader or writer.
 * It is freed exactly once, when either it or the engine is closed; the later call waits for the
 * earlier.
 */
abstract class NativeChild implements AutoCloseable {
  private final RocksKvEngine engine;
  private final UseGate gate;

  NativeChild(RocksKvEngine engine, UseGate gate) {
    this.engine = engine;
    this.gate = gate;
  }

  /** Guards every use of the native object. */
  public final UseGate gate() {
    return gate;
  }

  final RocksKvEngine engine() {
    return engine;
  }

  /** Frees the native object. Called once, when it has no users and the database is still open. */
  abstract void free();

  @Override
  public final void close() {
    closeNow();
    engine.unregister(this);
  }

  /** Synchronized, so that a second caller does not return until the object is freed. */
  final synchronized void closeNow() {
    if (gate.close()) {
      free();
    }
  }
}
