package io.rutile.bench.load;

/**
 * Something to put load on, again and again: a cluster, or one of its limits. What is measured in
 * all runs adds up in one {@link Measurement}.
 */
interface Target extends AutoCloseable {
  Measurement measurement();

  /**
   * Puts load on it for {@code warmupSeconds}, then measures for {@code seconds}.
   *
   * @throws BenchException when the target cannot be put under load at all
   */
  void run(int warmupSeconds, int seconds, Progress progress) throws InterruptedException;

  @Override
  void close();
}
