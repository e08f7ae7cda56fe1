package io.rutile.verify.swarm;

import static io.rutile.verify.workload.Connections.withRetries;

import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.client.Transaction;
import io.rutile.verify.workload.CommitMode;
import io.rutile.verify.workload.Keys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A workload that writes batches of new rows and reads earlier batches back. An acknowledged batch
 * must be complete, a deleted batch must be gone, and a transaction must be atomic. A key only ever
 * has one value, so a late retry does no harm. Owned by: one client thread, then the verifier.
 */
final class Batches implements Workload {
  enum Method {
    RAW,
    RAW_THEN_DELETE,
    ONE_PHASE,
    TWO_PHASE,
    INGEST
  }

  /**
   * @param stepsPerBatch one batch is written every this many steps, to limit the write rate
   */
  record Shape(String name, Method method, int rows, int valueBytes, int stepsPerBatch) {
    boolean isRaw() {
      return method == Method.RAW || method == Method.RAW_THEN_DELETE;
    }

    Bytes prefix(int batch) {
      return Bytes.of(Keys.key(name, batch)).concat(Bytes.of("/"));
    }

    Bytes key(int batch, int row) {
      return prefix(batch).concat(Bytes.of(Integer.toString(10_000 + row)));
    }

    /** The value is random, so that it appears unchanged in a compressed file. */
    Bytes value(int batch, int row) {
      byte[] value = new byte[valueBytes];
      new SplittableRandom(((long) name.hashCode() << 32) + (long) batch * rows + row)
          .nextBytes(value);
      return Bytes.of(value);
    }

    NavigableMap<Bytes, Bytes> contents(int batch) {
      NavigableMap<Bytes, Bytes> contents = new TreeMap<>();
      for (int row = 0; row < rows; row++) {
        contents.put(key(batch, row), value(batch, row));
      }
      return contents;
    }
  }

  private enum State {
    UNDETERMINED,
    WRITTEN,
    DELETED
  }

  private final Testbed bed;
  private final Shape shape;
  private final SplittableRandom random;
  private final List<State> states = new ArrayList<>();
  private final AtomicLong progress = new AtomicLong();
  private int idleSteps;

  Batches(Testbed bed, Shape shape) {
    this.bed = bed;
    this.shape = shape;
    this.random = new SplittableRandom(bed.plan().seed());
  }

  /** Writes one batch into each range. */
  Batches preload() {
    while (states.size() < Testbed.RANGES) {
      if (Testbed.attempt(() -> write(states.size()))) {
        states.add(State.WRITTEN);
      }
    }
    return this;
  }

  void step() {
    if (idleSteps-- > 0) {
      return;
    }
    idleSteps = shape.stepsPerBatch() - 1;
    int batch = states.size();
    boolean written = Testbed.attempt(() -> write(batch));
    states.add(written ? State.WRITTEN : State.UNDETERMINED);
    if (written) {
      progress.incrementAndGet();
    }
    int earlier = random.nextInt(states.size());
    Range range = Range.prefix(shape.prefix(earlier));
    if (shape.method() == Method.RAW_THEN_DELETE && states.get(earlier) == State.WRITTEN) {
      boolean deleted = Testbed.attempt(() -> bed.connections().raw().deleteRange(range));
      states.set(earlier, deleted ? State.DELETED : State.UNDETERMINED);
    }
    Testbed.attempt(() -> check(earlier, bed.scan(shape.isRaw(), range)));
  }

  private void write(int batch) {
    NavigableMap<Bytes, Bytes> rows = shape.contents(batch);
    switch (shape.method()) {
      case RAW -> bed.connections().raw().putAll(rows);
      // An atomic write is never resent, so no duplicate can arrive after the deletion.
      case RAW_THEN_DELETE -> bed.connections().raw().atomic().putAll(rows);
      case ONE_PHASE -> commit(rows, true);
      case TWO_PHASE -> commit(rows, false);
      case INGEST -> {
        // As in ADD INDEX, the file overlaps rows that transactions have written.
        Bytes middle = shape.key(batch, shape.rows() / 2);
        commit(Map.of(middle, rows.remove(middle)), true);
        SstIngest.ingest(bed, rows);
      }
    }
  }

  private void commit(Map<Bytes, Bytes> rows, boolean onePhase) {
    try (Transaction txn =
        bed.connections().db().begin(new CommitMode(false, onePhase, onePhase).options())) {
      rows.forEach(txn::put);
      txn.commit();
    }
  }

  private void check(int batch, Map<Bytes, Bytes> found) {
    Map<Bytes, Bytes> expected = shape.contents(batch);
    boolean atomic = shape.method() == Method.ONE_PHASE || shape.method() == Method.TWO_PHASE;
    State state = states.get(batch);
    if (state == State.DELETED) {
      expected.clear();
    } else if (state == State.UNDETERMINED && (!atomic || found.isEmpty())) {
      expected.keySet().retainAll(found.keySet());
    }
    Testbed.assertSameRows(state + " batch " + shape.prefix(batch), found, expected);
  }

  @Override
  public long progress() {
    return progress.get();
  }

  @Override
  public void verify() {
    for (int batch = 0; batch < states.size(); batch++) {
      Range range = Range.prefix(shape.prefix(batch));
      check(batch, withRetries(() -> bed.scan(shape.isRaw(), range)));
    }
  }
}
