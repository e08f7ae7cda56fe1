package io.rutile.store.read;

import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.LookAheadBatch;
import io.rutile.store.region.DataKeys;
import org.jspecify.annotations.Nullable;

/** An in-place cursor over one region, whose keys lack the data prefix. */
final class RegionCursor extends InPlaceCursor {
  private static final int PREFIX_BYTES = 1;

  /** Receives the read totals when the cursor closes. */
  interface Counter {
    void add(long entries, long bytes);
  }

  private final InPlaceCursor inner;
  private final Counter counter;
  private final @Nullable KeySampler sampler;
  private @Nullable LookAheadBatch ahead;
  private long entries;
  private long bytes;
  private long sampledEntries;
  private long sampleAfter;

  /** Wraps {@code inner}, which must already be bounded by the region. */
  RegionCursor(InPlaceCursor inner, Counter counter, @Nullable KeySampler sampler) {
    this.sampler = sampler;
    this.inner = inner;
    this.counter = counter;
  }

  @Override
  protected void enter() {
    inner.hold();
  }

  @Override
  protected void exit() {
    inner.release();
  }

  @Override
  public boolean seek(byte[] key) {
    return onMoved(inner.seek(DataKeys.of(key)));
  }

  @Override
  public boolean seekForPrev(byte[] key) {
    return onMoved(inner.seekForPrev(DataKeys.of(key)));
  }

  @Override
  public boolean seekToFirst() {
    return onMoved(inner.seekToFirst());
  }

  @Override
  public boolean seekToLast() {
    return onMoved(inner.seekToLast());
  }

  @Override
  public boolean next() {
    return onMoved(inner.next());
  }

  @Override
  public boolean prev() {
    return onMoved(inner.prev());
  }

  private boolean onMoved(boolean valid) {
    if (valid) {
      keyAddress = inner.keyAddress() + PREFIX_BYTES;
      keyLength = inner.keyLength() - PREFIX_BYTES;
      valueAddress = NOT_FETCHED;
      entries++;
      bytes += keyLength;
      if (sampler != null && entries > sampleAfter) {
        sampleAfter = entries + sampler.add(entries - sampledEntries, this::key);
        sampledEntries = entries;
      }
    }
    return valid;
  }

  @Override
  public @Nullable LookAheadBatch lookAhead(int maxEntries) {
    ahead = inner.lookAhead(maxEntries);
    if (ahead != null) {
      ahead.stripKeyPrefix(PREFIX_BYTES);
    }
    return ahead;
  }

  @Override
  public void skip(int count) {
    LookAheadBatch entriesAhead = ahead;
    if (entriesAhead != null) {
      entries += count - 1L;
      for (int i = 0; i < count - 1; i++) {
        bytes += entriesAhead.keyLengths()[i] + entriesAhead.valueLengths()[i];
      }
    }
    inner.skip(count);
    onMoved(true);
  }

  @Override
  protected void fetchValue() {
    valueAddress = inner.valueAddress();
    valueLength = inner.valueLength();
    bytes += valueLength;
  }

  @Override
  public void close() {
    counter.add(entries, bytes);
    entries = 0;
    bytes = 0;
    inner.close();
  }
}
