package io.rutile.engine.rocks;

import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.RocksDB;

/**
 * The sequence number up to which all writes are in SST files. Flushes are atomic and finish in
 * order, so what one column family reports holds for all. Thread-safe.
 */
final class FlushedSequence extends AbstractEventListener {
  private final AtomicLong sequence = new AtomicLong();

  FlushedSequence() {
    super(EnabledEventCallback.ON_FLUSH_COMPLETED);
  }

  @Override
  public void onFlushCompleted(RocksDB database, FlushJobInfo flush) {
    advanceTo(flush.getLargestSeqno());
  }

  void advanceTo(long flushed) {
    sequence.accumulateAndGet(flushed, Math::max);
  }

  boolean covers(long written) {
    return sequence.get() >= written;
  }
}
