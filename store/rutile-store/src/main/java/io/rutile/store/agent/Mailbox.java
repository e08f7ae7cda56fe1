package io.rutile.store.agent;

import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * Commands on their way to one agent: any thread offers, the owner polls. It has no bound of its
 * own, since what the store's parts tell each other must not be lost; whoever takes commands from
 * outside looks at {@link #size()} first.
 */
public final class Mailbox<T> {
  private static final int CHUNK = 1024;

  private final MpscUnboundedAtomicArrayQueue<T> queue = new MpscUnboundedAtomicArrayQueue<>(CHUNK);
  private volatile Runnable wake = () -> {};

  public void offer(T command) {
    queue.offer(command);
    wake.run();
  }

  /**
   * Offers without waking a thread: for an agent of the same {@link Crew} whose turn ends soon. The
   * crew looks for mail after each turn.
   */
  public void passOn(T command) {
    queue.offer(command);
  }

  /** Owner only. */
  public @Nullable T poll() {
    return queue.poll();
  }

  public int size() {
    return queue.size();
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
