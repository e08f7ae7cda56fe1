package io.rutile.store.agent;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Threads for what may block, by kind of work, so that work that takes long never holds up work
 * that somebody waits for: building a snapshot reads a whole region, installing one waits for the
 * engine to flush, a scan reads every key, while a task in the background takes as long as a sync
 * of the disk. Safe for use by any thread; how much can wait is bounded by those who hand it in, a
 * few tasks for each peer and snapshot.
 */
public final class Workers {
  /** One thread, so that a snapshot and the deletion of a remnant under it never overlap. */
  private static final int INSTALLERS = 1;

  private static final int SCANNERS = 1;
  private static final int FETCHERS = 1;
  private static final int BACKGROUND = 2;

  /** Threads for one kind of work, of which each task takes the next. */
  private static final class Pool {
    private final List<Worker> workers = new ArrayList<>();
    private final AtomicInteger next = new AtomicInteger();

    Pool(String name, int count) {
      for (int i = 0; i < count; i++) {
        workers.add(new Worker(name + "-" + i));
      }
    }

    void run(Runnable task) {
      int at = Math.floorMod(next.getAndIncrement(), workers.size());
      workers.get(at).mailbox().offer(task);
    }
  }

  private final Pool background = new Pool("background", BACKGROUND);
  private final Pool builds;
  private final Pool installs = new Pool("snap-install", INSTALLERS);
  private final Pool fetches = new Pool("log-fetch", FETCHERS);
  private final Pool scans = new Pool("scan", SCANNERS);

  /**
   * @param builders how many snapshots are built at a time
   */
  public Workers(int builders) {
    this.builds = new Pool("snap-generator", builders);
  }

  /** Runs something short: a sync, the removal of a file. */
  public void background(Runnable task) {
    background.run(task);
  }

  /** Runs the building of a snapshot. */
  public void build(Runnable task) {
    builds.run(task);
  }

  /** Runs the installation of a snapshot. */
  public void install(Runnable task) {
    installs.run(task);
  }

  /** Runs a read of the Raft log. */
  public void fetch(Runnable task) {
    fetches.run(task);
  }

  /** Runs a look at all the data of a region. */
  public void scan(Runnable task) {
    scans.run(task);
  }

  /** In a fixed order, to be given threads or turned. */
  public List<Worker> all() {
    List<Worker> all = new ArrayList<>(background.workers);
    all.addAll(builds.workers);
    all.addAll(installs.workers);
    all.addAll(fetches.workers);
    all.addAll(scans.workers);
    return all;
  }
}
