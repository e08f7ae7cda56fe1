package io.rutile.store.agent;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * An {@link Agent}'s command queue: any thread may offer, and only the agent polls. It is
 * unbounded, since the store's internal commands must not be lost. Callers that enqueue external
 * requests apply backpressure by checking {@link #size()}, {@link #messages()} or {@link #bytes()}
 * first.
 */
public final class Mailbox<T> {
  private static final int CHUNK_SIZE = 1024;

  private final MpscUnboundedAtomicArrayQueue<T> queue =
      new MpscUnboundedAtomicArrayQueue<>(CHUNK_SIZE);
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong messages = new AtomicLong();
  private final ToLongFunction<T> weigher;
  private final ToLongFunction<T> messageCount;
  private volatile Runnable wake = () -> {};

  public Mailbox() {
    this(_ -> 0);
  }

  /** Creates a mailbox that tracks payload size, in bytes as measured by {@code weigher}. */
  public Mailbox(ToLongFunction<T> weigher) {
    this(weigher, _ -> 0);
  }

  /**
   * Creates a mailbox that tracks payload size and message count.
   *
   * @param messageCount returns the number of messages from other stores in a command
   */
  public Mailbox(ToLongFunction<T> weigher, ToLongFunction<T> messageCount) {
    this.weigher = weigher;
    this.messageCount = messageCount;
  }

  public void offer(T command) {
    offerWithoutWakeup(command);
    wake.run();
  }

  /**
   * Offers a command without waking a thread. For use by an agent of the same {@link AgentPool}
   * whose iteration ends soon, since the pool checks all mailboxes after each iteration.
   */
  public void offerWithoutWakeup(T command) {
    add(bytes, weigher.applyAsLong(command));
    add(messages, messageCount.applyAsLong(command));
    queue.offer(command);
  }

  /** Removes the next command, or returns null. Only the owner may call this. */
  public @Nullable T poll() {
    T command = queue.poll();
    if (command != null) {
      add(bytes, -weigher.applyAsLong(command));
      add(messages, -messageCount.applyAsLong(command));
    }
    return command;
  }

  private static void add(AtomicLong total, long change) {
    if (change != 0) {
      total.addAndGet(change);
    }
  }

  /** The number of messages from other stores in the queued commands. */
  public long messages() {
    return messages.get();
  }

  /** The payload size of the queued commands. */
  public long bytes() {
    return bytes.get();
  }

  public int size() {
    return queue.size();
  }

  /** How many commands have been offered so far. */
  public long offeredCount() {
    return queue.currentProducerIndex();
  }

  /** How many commands the owner has taken so far. */
  public long polledCount() {
    return queue.currentConsumerIndex();
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }

  /** Wakes the owner if commands are queued, such as those from {@link #offerWithoutWakeup}. */
  public void wake() {
    if (!queue.isEmpty()) {
      wake.run();
    }
  }

  void setWakeupListener(Runnable listener) {
    wake = listener;
  }
}
