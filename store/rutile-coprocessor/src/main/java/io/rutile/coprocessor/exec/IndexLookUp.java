package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.PlanException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Rows of a table by the entries of an index. The rows of each batch of entries come in the order
 * of their keys. Those that cannot be read here are the client's to look up: it gets their entries.
 */
final class IndexLookUp extends Executor {
  private final Executor source;
  private final RowsByKey rows;
  private final EntryKeys keys;
  private @Nullable Consumer<Batch> left;
  private Batch.End end = Batch.End.MORE;
  private @Nullable RuntimeException failure;

  /**
   * @param keys of the rows that entries name
   * @param rows reads them
   */
  IndexLookUp(
      Execution execution,
      Executor source,
      io.rutile.proto.tipb.IndexLookUp plan,
      EntryKeys keys,
      RowsByKey rows) {
    super(execution, rows.schema());
    if (plan.getKeepOrder()) {
      throw new PlanException("IndexLookupExecutor does not support keep order currently");
    }
    this.source = source;
    this.keys = keys;
    this.rows = rows;
  }

  Executor source() {
    return source;
  }

  /** Who takes the entries whose rows are not read here; a batch is valid during the call. */
  void giveLeftTo(Consumer<Batch> taker) {
    if (left != null) {
      throw new PlanException(
          "IndexLookup should have exactly one intermediate output channel, but got 2");
    }
    left = taker;
  }

  boolean givesLeft() {
    return left != null;
  }

  @Override
  Batch produce(int wanted) {
    if (!rows.hasMore()) {
      Batch entries = source.next(wanted);
      end = entries.end();
      failure = entries.failure();
      rows.look(keys.take(entries));
      if (entries.size() > 0 && left != null) {
        left.accept(entries);
      }
    }
    Batch found = rows.next(wanted);
    if (!rows.hasMore() && found.failure() == null) {
      found.setEnd(end);
      found.setFailure(failure);
    }
    return found;
  }
}
