package io.rutile.engine.rocks.scan;

import io.rutile.engine.handle.UseGate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractRocksIterator;

/** A RocksDB iterator that is not freed while a thread is inside its gate. */
public interface GuardedIterator extends AutoCloseable {
  UseGate gate();

  /** The native iterator, for use inside the gate. */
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
