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

  /** Followed by the start key of each range. */
  public String rangePrefix() {
    return ROOT + "ranges/" + name + "/";
  }

  /** Followed by a store ID. */
  public String storageCheckpointPrefix() {
    return ROOT + "storage-checkpoint/" + name + "/";
  }

  /** Followed by a store ID. */
  public String lastErrorPrefix() {
    return ROOT + "last-error/" + name + "/";
  }
}
