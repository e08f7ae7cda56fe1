package io.rutile.store.agent;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Thread pools for blocking work, one per kind of task, so that slow tasks never delay urgent ones.
 * Building a snapshot reads a whole region, installing one waits for an engine flush, and a scan
 * reads every key, while a background task takes about one fsync. Thread-safe. The queues are
 * unbounded, but callers submit only a few tasks per peer and snapshot.
 */
public final class Workers {
  /**
   * One thread, so that a snapshot installation never runs concurrently with the deletion of a
   * removed peer's data in its range.
   */
  private static final int INSTALLERS = 1;

  private static final int SCANNERS = 1;
  private static final int FETCHERS = 1;
  private static final int BACKGROUND = 2;

  /** The workers for one kind of task, used round-robin. */
  private static final class Pool {
    private final List<Worker> workers = new ArrayList<>();
    private final AtomicInteger next = new AtomicInteger();

    Pool(String name, int count) {
      for (int i = 0; i < count; i++) {
        workers.add(new Worker(name + "-" + i));
      }
    }

    void run(Runnable task) {
      int index = Math.floorMod(next.getAndIncrement(), workers.size());
      workers.get(index).mailbox().offer(task);
    }
  }

  private final Pool background = new Pool("background", BACKGROUND);
  private final Pool builds;
  private final Pool installs = new Pool("snap-install", INSTALLERS);
  private final Pool fetches = new Pool("log-fetch", FETCHERS);
  private final Pool scans = new Pool("scan", SCANNERS);

  public Workers(int builders) {
    this.builds = new Pool("snap-generator", builders);
  }

  /** Runs a short task, such as a sync or a file deletion. */
  public void background(Runnable task) {
    background.run(task);
  }

  public void build(Runnable task) {
    builds.run(task);
  }

  public void install(Runnable task) {
    installs.run(task);
  }

  /** Reads from the Raft log. */
  public void fetch(Runnable task) {
    fetches.run(task);
  }

  /** Scans all the data of a region. */
  public void scan(Runnable task) {
    scans.run(task);
  }

  /** All workers in a fixed order, to be run by threads or by a simulator. */
  public List<Worker> all() {
    List<Worker> all = new ArrayList<>(background.workers);
    all.addAll(builds.workers);
    all.addAll(installs.workers);
    all.addAll(fetches.workers);
    all.addAll(scans.workers);
    return all;
  }
}
