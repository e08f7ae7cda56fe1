package io.rutile.store.agent;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Commands on their way to one agent: any thread offers, the owner polls. It has no bound of its
 * own, since what the store's parts tell each other must not be lost; whoever takes commands from
 * outside looks at {@link #size()}, {@link #messages()} or {@link #bytes()} first.
 */
public final class Mailbox<T> {
  private static final int CHUNK = 1024;

  private final MpscUnboundedAtomicArrayQueue<T> queue = new MpscUnboundedAtomicArrayQueue<>(CHUNK);
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong messages = new AtomicLong();
  private final ToLongFunction<T> weigher;
  private final ToLongFunction<T> messageCount;
  private volatile Runnable wake = () -> {};

  public Mailbox() {
    this(_ -> 0);
  }

  /**
   * @param weigher the bytes of a command's payload
   */
  public Mailbox(ToLongFunction<T> weigher) {
    this(weigher, _ -> 0);
  }

  /**
   * @param messageCount the number of messages from other stores in a command
   */
  public Mailbox(ToLongFunction<T> weigher, ToLongFunction<T> messageCount) {
    this.weigher = weigher;
    this.messageCount = messageCount;
  }

  public void offer(T command) {
    passOn(command);
    wake.run();
  }

  /**
   * Offers without waking a thread: for an agent of the same {@link Crew} whose turn ends soon. The
   * crew looks for mail after each turn.
   */
  public void passOn(T command) {
    add(bytes, weigher.applyAsLong(command));
    add(messages, messageCount.applyAsLong(command));
    queue.offer(command);
  }

  /** Owner only. */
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

  /** The payload of the queued commands. */
  public long bytes() {
    return bytes.get();
  }

  public int size() {
    return queue.size();
  }

  /** How many commands have been offered so far. */
  public long offered() {
    return queue.currentProducerIndex();
  }

  /** How many commands the owner has taken so far. */
  public long taken() {
    return queue.currentConsumerIndex();
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }

  /** Has the owner take its turn now, if something was {@linkplain #passOn passed on}. */
  public void wake() {
    if (!queue.isEmpty()) {
      wake.run();
    }
  }

  void onMail(Runnable listener) {
    wake = listener;
  }
}
