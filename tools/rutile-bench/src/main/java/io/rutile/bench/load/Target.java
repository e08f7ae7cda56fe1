package io.rutile.bench.load;

/** A cluster or a baseline to run load against. Its runs accumulate in one {@link Measurement}. */
interface Target extends AutoCloseable {
  Measurement measurement();

  /**
   * Warms up for {@code warmupSeconds}, then measures for {@code seconds}.
   *
   * @throws BenchException if the load cannot run at all
   */
  void run(int warmupSeconds, int seconds, Progress progress) throws InterruptedException;

  @Override
  void close();
}
