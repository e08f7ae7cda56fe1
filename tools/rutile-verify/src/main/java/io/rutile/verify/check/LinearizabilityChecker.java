package io.rutile.verify.check;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a history is linearizable with respect to a sequential model: whether each
 * operation can be given a linearization point between its call and its return, so that the model
 * produces the same outputs in that order.
 *
 * <p>This is Wing and Gong's algorithm, with Lowe's cache of visited (linearized set, state) pairs,
 * and P-compositionality as in Horn and Kroening, "Faster linearizability checking via
 * P-compositionality" (2015). The search walks a doubly linked list of call and return events in
 * time order. Linearizing a call lifts both of its events out of the list, and backtracking
 * restores them. The worst case is exponential, so the search has a step budget. When that runs
 * out, the verdict is {@link Verdict#UNKNOWN}, which tests treat as a failure.
 *
 * <p>Stateless, deterministic and thread-safe.
 */
public final class LinearizabilityChecker<S, I, O> {
  public enum Verdict {
    LINEARIZABLE,
    NOT_LINEARIZABLE,
    /** The step budget ran out. */
    UNKNOWN
  }

  /**
   * The result of a check.
   *
   * @param steps the number of calls tried, over all partitions
   * @param failedPartition the partition that is not linearizable or is undecided; empty otherwise
   */
  public record Result<I, O>(Verdict verdict, long steps, List<Operation<I, O>> failedPartition) {}

  private record Visited<S>(BitSet linearized, S state) {}

  private record Frame<S, I, O>(Event<I, O> call, S stateBefore) {}

  private final SequentialModel<S, I, O> model;
  private final long maxSteps;

  /**
   * @param maxSteps the step budget for each partition of the history
   */
  public LinearizabilityChecker(SequentialModel<S, I, O> model, long maxSteps) {
    this.model = model;
    this.maxSteps = maxSteps;
  }

  public Result<I, O> check(List<Operation<I, O>> history) {
    long steps = 0;
    for (List<Operation<I, O>> partition : model.partition(history)) {
      Search search = new Search(partition);
      Verdict verdict = search.run();
      steps += search.steps;
      if (verdict != Verdict.LINEARIZABLE) {
        return new Result<>(verdict, steps, partition);
      }
    }
    return new Result<>(Verdict.LINEARIZABLE, steps, List.of());
  }

  /** A list node. A call links to its return, and the head has no operation. */
  private static final class Event<I, O> {
    final int id;
    final @Nullable Operation<I, O> operation;
    final @Nullable Event<I, O> match;
    @Nullable Event<I, O> previous;
    @Nullable Event<I, O> next;

    Event(int id, @Nullable Operation<I, O> operation, @Nullable Event<I, O> match) {
      this.id = id;
      this.operation = operation;
      this.match = match;
    }

    boolean isCall() {
      return match != null;
    }

    void unlink() {
      if (previous != null) {
        previous.next = next;
      }
      if (next != null) {
        next.previous = previous;
      }
    }

    void relink() {
      if (previous != null) {
        previous.next = this;
      }
      if (next != null) {
        next.previous = this;
      }
    }
  }

  private record TimedEvent<I, O>(long time, boolean isReturn, Event<I, O> event) {}

  private final class Search {
    private final Event<I, O> head = new Event<>(-1, null, null);
    private final int completedCount;
    private final int size;
    private long steps;

    Search(List<Operation<I, O>> operations) {
      size = operations.size();
      List<TimedEvent<I, O>> timeline = new ArrayList<>(2 * size);
      int completed = 0;
      for (int id = 0; id < size; id++) {
        Operation<I, O> operation = operations.get(id);
        Event<I, O> end = new Event<>(id, operation, null);
        timeline.add(new TimedEvent<>(operation.call(), false, new Event<>(id, operation, end)));
        timeline.add(new TimedEvent<>(operation.returned(), true, end));
        completed += operation.isOpen() ? 0 : 1;
      }
      completedCount = completed;
      // At equal times calls sort first, so that such operations overlap.
      timeline.sort(
          Comparator.<TimedEvent<I, O>>comparingLong(TimedEvent::time)
              .thenComparing(TimedEvent::isReturn)
              .thenComparingInt(timed -> timed.event().id));
      Event<I, O> last = head;
      for (TimedEvent<I, O> timed : timeline) {
        last.next = timed.event();
        timed.event().previous = last;
        last = timed.event();
      }
    }

    Verdict run() {
      Set<Visited<S>> cache = new HashSet<>();
      Deque<Frame<S, I, O>> path = new ArrayDeque<>();
      BitSet linearized = new BitSet(size);
      S state = model.initial();
      int linearizedCompleted = 0;
      Event<I, O> current = head.next;
      while (linearizedCompleted < completedCount) {
        if (current != null && current.isCall()) {
          if (++steps > maxSteps) {
            return Verdict.UNKNOWN;
          }
          Operation<I, O> operation = operationOf(current);
          Optional<S> after =
              model.step(state, operation.input(), operation.output(), operation.isOpen());
          if (after.isPresent() && addToCache(cache, linearized, current.id, after.get())) {
            path.push(new Frame<>(current, state));
            state = after.get();
            linearized.set(current.id);
            linearizedCompleted += operation.isOpen() ? 0 : 1;
            lift(current);
            current = head.next;
          } else {
            current = current.next;
          }
          continue;
        }
        // This is the return of a call that is not linearized yet. Unless the call is open, no
        // later call may precede it, so backtrack.
        if (current != null && operationOf(current).isOpen()) {
          current = current.next;
          continue;
        }
        Frame<S, I, O> undone = path.poll();
        if (undone == null) {
          return Verdict.NOT_LINEARIZABLE;
        }
        state = undone.stateBefore();
        linearized.clear(undone.call().id);
        linearizedCompleted -= operationOf(undone.call()).isOpen() ? 0 : 1;
        unlift(undone.call());
        current = undone.call().next;
      }
      return Verdict.LINEARIZABLE;
    }

    private boolean addToCache(Set<Visited<S>> cache, BitSet linearized, int id, S state) {
      BitSet extended = (BitSet) linearized.clone();
      extended.set(id);
      return cache.add(new Visited<>(extended, state));
    }

    private void lift(Event<I, O> call) {
      call.unlink();
      if (call.match != null) {
        call.match.unlink();
      }
    }

    private void unlift(Event<I, O> call) {
      if (call.match != null) {
        call.match.relink();
      }
      call.relink();
    }

    private Operation<I, O> operationOf(Event<I, O> event) {
      Operation<I, O> operation = event.operation;
      if (operation == null) {
        throw new IllegalStateException("the head of the list has no operation");
      }
      return operation;
    }
  }
}
