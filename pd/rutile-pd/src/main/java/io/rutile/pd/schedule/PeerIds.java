package io.rutile.pd.schedule;

import io.rutile.base.error.RutileException;
import io.rutile.pd.id.IdAllocator;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * IDs for new peers, without blocking the cluster loop. Each is above all earlier IDs, because
 * stores take the higher of two peer IDs for the successor. More are reserved in the background;
 * while none is left the answer is 0 and the plan has to wait.
 */
public final class PeerIds implements LongSupplier {
  private static final Logger LOG = LoggerFactory.getLogger(PeerIds.class);
  private static final int LOW = 256;

  private final IdAllocator ids;
  private final Executor background;
  private final AtomicBoolean fetching = new AtomicBoolean();

  /**
   * @param background runs what may wait for the replicated store
   */
  public PeerIds(IdAllocator ids, Executor background) {
    this.ids = ids;
    this.background = background;
    fetch();
  }

  @Override
  public long getAsLong() {
    if (!ids.hasReserved(LOW)) {
      fetch();
    }
    return ids.tryAllocate(1);
  }

  private void fetch() {
    if (fetching.compareAndSet(false, true)) {
      background.execute(this::fill);
    }
  }

  private void fill() {
    try {
      ids.reserve(LOW);
    } catch (RutileException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("failed to allocate peer ids");
    } finally {
      fetching.set(false);
    }
  }
}
