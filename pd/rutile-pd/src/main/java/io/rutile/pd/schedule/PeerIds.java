package io.rutile.pd.schedule;

import io.rutile.base.error.RutileException;
import io.rutile.pd.id.IdAllocator;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies IDs for new peers without blocking the cluster loop. Each ID is above all earlier IDs,
 * because stores treat the higher of two peer IDs as the successor. More IDs are reserved in the
 * background. If none is available it returns 0, and the operator cannot be built yet.
 */
public final class PeerIds implements LongSupplier {
  private static final Logger LOG = LoggerFactory.getLogger(PeerIds.class);
  private static final int LOW_WATERMARK = 256;

  /**
   * Several attempts are needed because splits use the same reserved IDs, and may exhaust them
   * again before a retry runs.
   */
  private static final int MAX_ATTEMPTS = 5;

  private final IdAllocator ids;
  private final Executor background;
  private final AtomicBoolean fetching = new AtomicBoolean();
  private final AtomicLong misses = new AtomicLong();

  /** {@code background} runs tasks that may block on the replicated store. */
  public PeerIds(IdAllocator ids, Executor background) {
    this.ids = ids;
    this.background = background;
    fetch();
  }

  @Override
  public long getAsLong() {
    if (!ids.hasReserved(LOW_WATERMARK)) {
      fetch();
    }
    long id = ids.tryAllocate(1);
    if (id == 0) {
      misses.incrementAndGet();
    }
    return id;
  }

  /**
   * Runs {@code plan}, and retries it after reserving more IDs if it was rejected while none were
   * available. Blocks, so do not call it on the cluster loop.
   *
   * @param plan builds and starts operators, and returns the reason if they were rejected
   */
  public Optional<String> retryIfExhausted(Supplier<Optional<String>> plan) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      long before = misses.get();
      Optional<String> rejection = plan.get();
      if (rejection.isEmpty() || misses.get() == before) {
        return rejection;
      }
      ids.reserve(LOW_WATERMARK);
    }
    return Optional.of("no peer ID is available yet");
  }

  private void fetch() {
    if (fetching.compareAndSet(false, true)) {
      background.execute(this::fill);
    }
  }

  private void fill() {
    try {
      ids.reserve(LOW_WATERMARK);
    } catch (RutileException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("failed to allocate peer ids");
    } finally {
      fetching.set(false);
    }
  }
}
