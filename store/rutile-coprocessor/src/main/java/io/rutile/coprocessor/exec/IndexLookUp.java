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
  private @Nullable Consumer<Batch> unresolvedConsumer;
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

  /** Sets the consumer of entries that are not looked up. A batch is valid only during the call. */
  void setUnresolvedConsumer(Consumer<Batch> consumer) {
    if (unresolvedConsumer != null) {
      throw new PlanException(
          "IndexLookup should have exactly one intermediate output channel, but got 2");
    }
    unresolvedConsumer = consumer;
  }

  boolean hasUnresolvedConsumer() {
    return unresolvedConsumer != null;
  }

  @Override
  Batch produce(int maxRows) {
    if (!rows.hasMore()) {
      Batch entries = source.next(maxRows);
      end = entries.end();
      failure = entries.failure();
      rows.enqueue(keys.extractLocalKeys(entries));
      if (entries.size() > 0 && unresolvedConsumer != null) {
        unresolvedConsumer.accept(entries);
      }
    }
    Batch batch = rows.next(maxRows);
    if (!rows.hasMore() && batch.failure() == null) {
      batch.setEnd(end);
      batch.setFailure(failure);
    }
    return batch;
  }
}
