package io.rutile.verify.engine;

import static io.rutile.verify.engine.KeySpace.CONTEXT;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.IsolationLevel;
import io.rutile.verify.engine.StoreModel.ModelLock;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The parameters of a transactional read, and the results that the model predicts for it. */
record View(StoreModel model, long readTs, Context context, boolean needCommitTs) {
  /**
   * Draws mostly current reads, which fill the indexes, and some older ones, which the indexes must
   * not affect.
   */
  static View draw(Fixture fixture) {
    StoreModel model = fixture.model;
    long readTs =
        switch (fixture.random.nextInt(9)) {
          case 0, 1 -> fixture.random.nextLong(model.safePoint(), model.now() + 1);
          case 2, 3 -> Math.max(model.safePoint(), model.now() - fixture.random.nextInt(12));
          case 4 -> TimeStamp.MAX;
          default -> model.now();
        };
    Context.Builder context = CONTEXT.toBuilder().setNotFillCache(fixture.oneIn(8));
    switch (fixture.random.nextInt(16)) {
      case 0 -> context.setIsolationLevel(IsolationLevel.RC);
      case 1, 2 -> context.setIsolationLevel(IsolationLevel.RCCheckTS);
      default -> {}
    }
    switch (fixture.random.nextInt(12)) {
      case 0 -> context.setReplicaRead(true);
      case 1 -> context.setStaleRead(true);
      default -> {}
    }
    for (long startTs : model.openTransactions()) {
      switch (fixture.random.nextInt(4)) {
        case 0 -> context.addResolvedLocks(startTs);
        case 1 -> context.addCommittedLocks(startTs);
        default -> {}
      }
    }
    return new View(model, readTs, context.build(), false);
  }

  static View at(StoreModel model, long readTs) {
    return new View(model, readTs, CONTEXT, false);
  }

  View withCommitTs(boolean enabled) {
    return new View(model, readTs, context, enabled);
  }

  View withoutLocks() {
    Context unchecked = context.toBuilder().setIsolationLevel(IsolationLevel.RC).build();
    return new View(model, readTs, unchecked, needCommitTs);
  }

  /** Formats a row the way {@link #rows} does. */
  static String row(String key, String value, long commitTs) {
    return key + "=" + value + (commitTs == 0 ? "" : "@" + commitTs);
  }

  /**
   * Returns the expected row or error for each key, with errors formatted by {@link
   * Fixture#describe}. Absent keys are omitted.
   */
  List<String> rows(List<String> keys, boolean keyOnly) {
    return keys.stream().map(key -> read(key, keyOnly)).filter(Objects::nonNull).toList();
  }

  /**
   * Whether a read is allowed to report a conflict on the key, even if its value has not changed. A
   * newer Lock or Rollback record counts as a conflict, unless a scan skips it as part of a dead
   * range.
   */
  boolean mayConflict(String key) {
    return context.getIsolationLevel() == IsolationLevel.RCCheckTS
        && (model.newestRecordTs(key) > timestamp() || unresolvedLock(key) != null);
  }

  private @Nullable String read(String key, boolean keyOnly) {
    ModelLock lock = unresolvedLock(key);
    IsolationLevel isolation = context.getIsolationLevel();
    if (isolation == IsolationLevel.RCCheckTS && (lock != null || changesLater(key))) {
      return key + " conflict";
    }
    if (isolation == IsolationLevel.SI && lock != null && blocks(key, lock)) {
      if (needCommitTs || !context.getCommittedLocksList().contains(lock.startTs())) {
        return key + " locked";
      }
      return lock.value() == null ? null : row(key, keyOnly ? "" : lock.value(), 0);
    }
    String value = model.valueAt(key, timestamp());
    if (value == null) {
      return null;
    }
    return row(
        key, keyOnly ? "" : value, needCommitTs ? model.versions(key).floorKey(timestamp()) : 0);
  }

  /**
   * Deleting an already deleted row changes nothing, and a scan may skip that Delete as part of a
   * dead range.
   */
  private boolean changesLater(String key) {
    boolean exists = model.valueAt(key, timestamp()) != null;
    return model.versions(key).tailMap(timestamp(), false).values().stream()
        .anyMatch(later -> exists || later.value() != null);
  }

  private @Nullable ModelLock unresolvedLock(String key) {
    ModelLock lock = model.pendingChange(key);
    return lock == null || context.getResolvedLocksList().contains(lock.startTs()) ? null : lock;
  }

  private boolean blocks(String key, ModelLock lock) {
    boolean bypassesPrimary =
        readTs == TimeStamp.MAX
            && !context.getReplicaRead()
            && lock.mode() != ModelLock.Mode.ASYNC_COMMIT
            && lock.primary().equals(key);
    return lock.startTs() <= timestamp() && lock.minCommitTs() <= timestamp() && !bypassesPrimary;
  }

  /** The read timestamp, for signed comparisons. */
  private long timestamp() {
    return readTs == TimeStamp.MAX ? Long.MAX_VALUE : readTs;
  }

  @Override
  public String toString() {
    return "at " + readTs + " with " + context.toString().replace('\n', ' ');
  }
}
