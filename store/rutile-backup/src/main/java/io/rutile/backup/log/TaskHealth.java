package io.rutile.backup.log;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.proto.backup.S3;
import io.rutile.proto.backup.StreamBackupError;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the problems that keep this store from advancing a task's checkpoint. They become the
 * store's last error in PD, which the status command, BR and the dashboard show. Thread-safe.
 */
final class TaskHealth {
  private static final Logger LOG = LoggerFactory.getLogger(TaskHealth.class);
  private static final long REPEAT_SUPPRESSION_MILLIS = 30_000;

  /** The background jobs of a {@link LogSession}, in the order that their errors are reported. */
  enum Job {
    FLUSH("flush", "KV:BackupStream:Flush"),
    SCAN("initial scan", "KV:LogBackup:RaftStore"),
    LOCKS("lock resolution", "KV:LogBackup:Txn"),
    ADVANCE("checkpoint update", "KV:LogBackup:Pd");

    private final String label;
    private final String code;

    Job(String label, String code) {
      this.label = label;
      this.code = code;
    }
  }

  /** {@code failure} is false if the job has not failed but is waiting for something. */
  private record Problem(String message, boolean failure, long sinceMillis) {}

  private final Map<Job, Problem> problems = new EnumMap<>(Job.class);
  private final LogTask task;
  private final long storeId;
  private final Clock clock;
  private final LongAdder failures;
  private volatile @Nullable StreamBackupError fatal;

  TaskHealth(LogTask task, long storeId, Clock clock, LongAdder failures) {
    this.task = task;
    this.storeId = storeId;
    this.clock = clock;
    this.failures = failures;
  }

  /** Records a failure of a job that will be retried. */
  void onFailure(Job job, RuntimeException failure) {
    onFailure(job, describe(failure), failure);
  }

  void onFailure(Job job, long regionId, RuntimeException failure) {
    onFailure(job, "region " + regionId + ": " + describe(failure), failure);
  }

  private void onFailure(Job job, String reason, RuntimeException failure) {
    failures.increment();
    if (recordProblem(job, job.label + " failed: " + reason, true)) {
      LOG.atWarn()
          .addKeyValue("task", task.name())
          .addKeyValue("store_id", storeId)
          .addKeyValue("err", reason)
          .setCause(failure instanceof RutileException ? null : failure)
          .log("log backup {} failed, will retry", job.label);
    }
  }

  /** Records why the checkpoint lags. */
  void onStall(Job job, String reason) {
    if (recordProblem(job, reason, false)) {
      LOG.atInfo()
          .addKeyValue("task", task.name())
          .addKeyValue("reason", reason)
          .log("log backup checkpoint is lagging");
    }
  }

  /**
   * Records a problem and returns whether it is new. A recent failure that repeats with a different
   * message is not new, since retries use different object names.
   */
  private synchronized boolean recordProblem(Job job, String message, boolean failure) {
    Problem previous = problems.get(job);
    if (previous != null && previous.failure() == failure) {
      long ageMillis = Math.abs(clock.wallMillis() - previous.sinceMillis());
      if (previous.message().equals(message)
          || (failure && ageMillis < REPEAT_SUPPRESSION_MILLIS)) {
        return false;
      }
    }
    problems.put(job, new Problem(message, failure, clock.wallMillis()));
    return true;
  }

  synchronized void onSuccess(Job job) {
    problems.remove(job);
  }

  /** Records an error after which the log can never be complete, so the task has to stop. */
  void onFatal(LogBackupException error) {
    LOG.atError()
        .addKeyValue("task", task.name())
        .addKeyValue("err", error.getMessage())
        .log("log backup task hit a fatal error and will be paused");
    fatal = error(error.code(), describe(error), clock.wallMillis());
  }

  @Nullable StreamBackupError fatal() {
    return fatal;
  }

  synchronized boolean isFailing(Job job) {
    Problem problem = problems.get(job);
    return problem != null && problem.failure();
  }

  synchronized boolean isFailing() {
    return fatal != null || problems.values().stream().anyMatch(Problem::failure);
  }

  /** Returns all current problems as one error, or null if there are none. */
  synchronized @Nullable StreamBackupError lastError() {
    if (problems.isEmpty()) {
      return null;
    }
    return error(
        problems.keySet().stream()
            .filter(this::isFailing)
            .map(job -> job.code)
            .findFirst()
            .orElse(LogTask.STALL_CODE),
        problems.values().stream().map(Problem::message).collect(Collectors.joining("; ")),
        problems.values().stream().mapToLong(Problem::sinceMillis).max().orElseThrow());
  }

  private StreamBackupError error(String code, String message, long atMillis) {
    return StreamBackupError.newBuilder()
        .setStoreId(storeId)
        .setErrorCode(code)
        .setErrorMessage(message)
        .setHappenAt(atMillis)
        .build();
  }

  /** Returns a failure's message without the task's S3 secrets, which a server may have echoed. */
  String describe(RuntimeException failure) {
    String text = failure.getMessage() == null ? failure.toString() : failure.getMessage();
    S3 s3 = task.info().getStorage().getS3();
    for (String secret : List.of(s3.getSessionToken(), s3.getSecretAccessKey())) {
      text = secret.isEmpty() ? text : text.replace(secret, "xxxxxx");
    }
    return text;
  }
}
