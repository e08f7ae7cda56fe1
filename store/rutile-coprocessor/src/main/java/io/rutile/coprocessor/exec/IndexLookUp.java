package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.PlanException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the table rows of index entries. The rows of each batch of entries are output in key
 * order. Entries whose rows cannot be read locally are returned for the client to look up.
 */
final class IndexLookUp extends Executor {
  private final Executor source;
  private final RowsByKey rows;
  private final EntryKeys keys;
  private @Nullable Consumer<Batch> unresolved;
  private Batch.End end = Batch.End.MORE;
  private @Nullable RuntimeException failure;

  /**
   * @param keys maps entries to row keys
   * @param rows reads those rows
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

  /**
   * Sets the consumer of the entries that are not looked up. A batch is valid only during the call.
   */
  void setUnresolvedConsumer(Consumer<Batch> consumer) {
    if (unresolved != null) {
      throw new PlanException(
          "IndexLookup should have exactly one intermediate output channel, but got 2");
    }
    unresolved = consumer;
  }

  boolean hasUnresolvedConsumer() {
    return unresolved != null;
  }

  @Override
  Batch produce(int wanted) {
    if (!rows.hasMore()) {
      Batch entries = source.next(wanted);
      end = entries.end();
      failure = entries.failure();
      rows.enqueue(keys.take(entries));
      if (entries.size() > 0 && unresolved != null) {
        unresolved.accept(entries);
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
