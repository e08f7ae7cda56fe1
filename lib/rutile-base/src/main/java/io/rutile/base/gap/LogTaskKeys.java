package io.rutile.base.gap;

/** The keys in PD under which BR, TiDB and the stores keep a log backup task. */
public record LogTaskKeys(String name) {
  public static final String ROOT = "/tidb/br-stream/";

  /** The prefix of all task definitions, which is followed by the task's name. */
  public static final String TASKS = ROOT + "info/";

  public static LogTaskKeys ofInfoKey(String key) {
    return new LogTaskKeys(key.substring(TASKS.length()));
  }

  public String info() {
    return TASKS + name;
  }

  public String pause() {
    return ROOT + "pause/" + name;
  }

  public String globalCheckpoint() {
    return checkpointPrefix() + "central_global";
  }

  public String checkpointPrefix() {
    return ROOT + "checkpoint/" + name + "/";
  }

  /** The prefix of the keys for the task's ranges. Each key ends with the start key of a range. */
  public String rangePrefix() {
    return ROOT + "ranges/" + name + "/";
  }

  /** The prefix of the keys for the stores' storage checkpoints. Each key ends with a store ID. */
  public String storageCheckpointPrefix() {
    return ROOT + "storage-checkpoint/" + name + "/";
  }

  /** The prefix of the keys for the stores' last errors. Each key ends with a store ID. */
  public String lastErrorPrefix() {
    return ROOT + "last-error/" + name + "/";
  }
}
