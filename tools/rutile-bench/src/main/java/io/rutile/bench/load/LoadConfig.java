package io.rutile.bench.load;

/**
 * The parameters of a benchmark load.
 *
 * @param threads concurrent closed-loop clients
 * @param connections connections to each store
 * @param batch requests per BatchCommands message
 * @param keys the number of distinct keys
 * @param readPercent the share of gets in the mixed workload
 * @param scanLimit rows per scan
 * @param txnKeys keys written per transaction
 * @param rate total operations per second; 0 for no limit
 * @param warmupSeconds the warm-up before the first measurement
 * @param durationSeconds the length of one measurement
 * @param rounds the number of interleaved measurements of the cluster and its baselines
 * @param seed seeds the choice of keys and operations
 */
public record LoadConfig(
    Mode mode,
    Workload workload,
    int threads,
    int connections,
    int batch,
    int valueBytes,
    long keys,
    Distribution distribution,
    int readPercent,
    int scanLimit,
    int txnKeys,
    Commit commit,
    int rate,
    int warmupSeconds,
    int durationSeconds,
    int rounds,
    long seed) {
  /** The API to use. */
  public enum Mode {
    RAW,
    TXN
  }

  /** The mix of operations. */
  public enum Workload {
    GET,
    PUT,
    SCAN,
    MIXED
  }

  /** How transactions commit. */
  public enum Commit {
    /** Prewrite, get a timestamp, then commit: two round trips to the store and one to PD. */
    TWO_PHASE,
    /** Committed once prewritten. The commit requests follow in the background. */
    ASYNC,
    /** Committed in a single round trip to the store. */
    ONE_PHASE
  }

  /** How keys are chosen. */
  public enum Distribution {
    UNIFORM,
    ZIPF
  }

  public LoadConfig {
    requireInRange("threads", threads, 1, 1 << 12);
    requireInRange("connections", connections, 1, 1 << 12);
    requireInRange("batch", batch, 1, 1 << 12);
    requireInRange("value-size", valueBytes, 1, 6 << 20);
    requireInRange("keys", keys, 1, 1L << 32);
    requireInRange("read-percent", readPercent, 0, 100);
    requireInRange("scan-limit", scanLimit, 1, 10_000);
    requireInRange("txn-keys", txnKeys, 1, 1000);
    requireInRange("rate", rate, 0, 100_000_000);
    requireInRange("warmup", warmupSeconds, 0, 3600);
    requireInRange("duration", durationSeconds, 1, 86_400);
    requireInRange("rounds", rounds, 1, 1000);
  }

  int keysPerPut() {
    return mode == Mode.TXN ? txnKeys : 1;
  }

  /** Returns the interval between one client's batches, or 0 if the rate is unlimited. */
  long batchIntervalNanos() {
    return rate == 0 ? 0 : Math.max(1, 1_000_000_000L * concurrency() / rate);
  }

  /** Returns the number of requests in flight. */
  int concurrency() {
    return threads * batch;
  }

  private static void requireInRange(String name, long value, long low, long high) {
    if (value < low || value > high) {
      throw new IllegalArgumentException(
          "--" + name + " must be in the range " + low + ".." + high + ", got " + value);
    }
  }
}
