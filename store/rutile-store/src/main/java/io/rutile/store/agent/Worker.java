package io.rutile.store.agent;

/**
 * Runs blocking tasks (building snapshots, scanning for split keys, syncing) one at a time, off the
 * store loops. Owned by: its own thread; workers share no state.
 */
public final class Worker implements Agent {
  private final String name;
  private final Mailbox<Runnable> mailbox = new Mailbox<>();

  public Worker(String name) {
    this.name = name;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Mailbox<Runnable> mailbox() {
    return mailbox;
  }

  @Override
  public boolean runOnce() {
    Runnable task = mailbox.poll();
    if (task == null) {
      return false;
    }
    task.run();
    return true;
  }
}
