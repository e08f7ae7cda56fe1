package io.rutile.engine.rocks.scan;

import io.rutile.engine.handle.UseGate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractRocksIterator;

/** A RocksDB iterator that is not freed while any thread has entered its {@link UseGate}. */
public interface GuardedIterator extends AutoCloseable {
  UseGate gate();

  /** Returns the native iterator, which may be used only after entering {@link #gate}. */
  AbstractRocksIterator<?> handle();

  /** Attaches an object to be freed with this one, replacing the previous attachment. */
  void attach(@Nullable AutoCloseable other);

  /**
   * Distinguishes an exhausted iterator from a failed one.
   *
   * @throws io.rutile.engine.api.EngineException if it failed
   */
  void checkStatus();

  @Override
  void close();
}
