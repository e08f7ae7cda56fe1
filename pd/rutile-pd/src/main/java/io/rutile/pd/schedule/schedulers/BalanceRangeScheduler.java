package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Balances key ranges, for {@code DISTRIBUTE TABLE}. Jobs run one at a time, each until its range
 * is balanced or it times out. Finished jobs stay listed for a week.
 *
 * <p>Owned by: the cluster loop.
 */
public final class BalanceRangeScheduler implements Scheduler {
  public static final String NAME = "balance-range-scheduler";

  /** The setting that lists the jobs, oldest first. */
  public static final String JOBS = "jobs";

  private static final Duration RETENTION = Duration.ofDays(7);

  private final List<RangeJob> jobs;
  private boolean isBalanced;

  BalanceRangeScheduler(Map<String, ?> settings) {
    this(parse(settings));
  }

  private BalanceRangeScheduler(List<RangeJob> jobs) {
    this.jobs = List.copyOf(jobs);
  }

  private static List<RangeJob> parse(Map<String, ?> settings) {
    List<RangeJob> jobs = new ArrayList<>();
    if (settings.get(JOBS) instanceof List<?> list) {
      for (Object job : list) {
        jobs.add(RangeJob.parse((Map<?, ?>) job));
      }
    }
    return jobs;
  }

  /** Returns the settings with a job added. */
  public static Map<String, Object> withJob(
      Map<String, ?> settings, Map<String, ?> input, KeyRanges ranges, Instant now) {
    List<RangeJob> jobs = parse(settings);
    long id = jobs.isEmpty() ? 1 : jobs.getLast().id() + 1;
    RangeJob job = RangeJob.create(id, input, ranges, now);
    if (jobs.stream().anyMatch(other -> !other.hasEnded() && other.alias().equals(job.alias()))) {
      throw new SchedulerException("job already exists");
    }
    jobs.add(job);
    return new BalanceRangeScheduler(jobs).settings();
  }

  /** Returns the settings with a job canceled. */
  public static Map<String, Object> withoutJob(Map<String, ?> settings, long id, Instant now) {
    List<RangeJob> jobs = parse(settings);
    for (int i = 0; i < jobs.size(); i++) {
      RangeJob job = jobs.get(i);
      if (job.id() == id) {
        if (job.hasEnded()) {
          throw new SchedulerException(
              "The job:" + id + " has been completed and cannot be cancelled.");
        }
        jobs.set(i, job.withEnded(RangeJob.CANCELLED, now));
        return new BalanceRangeScheduler(jobs).settings();
      }
    }
    throw new SchedulerException("no job with id " + id);
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Map<String, Object> settings() {
    return Map.of(JOBS, jobs.stream().map(RangeJob::toJson).toList());
  }

  private @Nullable RangeJob currentJob() {
    for (RangeJob job : jobs) {
      if (!job.hasEnded()) {
        return job;
      }
    }
    return null;
  }

  @Override
  public @Nullable Map<String, Object> changedSettings(long wallMillis) {
    Instant now = Instant.ofEpochMilli(wallMillis);
    List<RangeJob> next = new ArrayList<>(jobs);
    next.removeIf(job -> job.ended() != null && job.ended().plus(RETENTION).isBefore(now));
    RangeJob job = currentJob();
    Instant started = job == null ? null : job.started();
    if (job != null && started == null) {
      next.set(next.indexOf(job), job.withStarted(now));
    } else if (job != null
        && started != null
        && (isBalanced || started.plusNanos(job.timeoutNanos()).isBefore(now))) {
      next.set(next.indexOf(job), job.withEnded(RangeJob.FINISHED, now));
    }
    return next.equals(jobs) ? null : new BalanceRangeScheduler(next).settings();
  }

  @Override
  public boolean isBalancer() {
    return true;
  }

  @Override
  public Proposal propose(Planning planning) {
    RangeJob job = currentJob();
    if (job == null || job.started() == null || isBalanced) {
      return Proposal.nothing("no job is running");
    }
    boolean isTiFlash = job.engine().equals("tiflash");
    RangeSpread spread =
        RangeSpread.of(
            planning, "balance-range", job.ranges(), store -> store.isTiFlash() == isTiFlash);
    if (spread.isMoving()) {
      return Proposal.nothing("a region of the range is being moved");
    }
    Operator operator =
        switch (job.rule()) {
          case RangeJob.LEADERS -> spread.balanceLeaders();
          case RangeJob.LEARNERS -> spread.balancePeers(RegionInfo::isLearner);
          default -> spread.balancePeers(peer -> true);
        };
    if (operator != null) {
      return Proposal.of(operator);
    }
    isBalanced = !spread.isDeferred();
    return Proposal.nothing(
        isBalanced ? "the range is balanced" : "waiting for a limit, a store or a region");
  }
}
