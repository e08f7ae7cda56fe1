package io.rutile.pd.cluster;

/** Who does what a leadership has to do beside its callers' threads. */
public interface LeaderThreads {
  /** Threads of their own. */
  LeaderThreads OWN =
      new LeaderThreads() {
        @Override
        public void start(ClusterLoop loop) {
          loop.start();
        }

        @Override
        public void background(String name, Runnable work) {
          Thread.ofVirtual().name(name).start(work);
        }
      };

  /** Sees to it that the loop is turned from now on. */
  void start(ClusterLoop loop);

  /** Runs work that may wait for the replicated store, as the cluster loop must not. */
  void background(String name, Runnable work);
}
