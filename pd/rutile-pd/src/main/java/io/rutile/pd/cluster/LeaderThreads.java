package io.rutile.pd.cluster;

/** Runs a leader's background work, on real threads or in a simulation. */
public interface LeaderThreads {
  /** Runs the work on dedicated threads. */
  LeaderThreads DEDICATED =
      new LeaderThreads() {
        @Override
        public void start(ClusterLoop loop) {
          loop.start();
        }

        @Override
        public void runInBackground(String name, Runnable work) {
          Thread.ofVirtual().name(name).start(work);
        }
      };

  void start(ClusterLoop loop);

  /** Runs a task that may block on the replicated store, which the cluster loop must not do. */
  void runInBackground(String name, Runnable work);
}
