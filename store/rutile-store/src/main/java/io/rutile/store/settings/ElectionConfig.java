package io.rutile.store.settings;

import io.rutile.base.config.ReadableDuration;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.raft.core.LeaderLease;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Raft ticks, leases and store liveness. */
@Section("raftstore")
public record ElectionConfig(
    @Setting(
            about =
                "Whether to run a pre-vote before an election, so that a rejoining peer does not"
                    + " disrupt the leader.",
            byDefault = "true")
        boolean prevote,
    @Setting(
            key = "raft-base-tick-interval",
            about = "Interval of the Raft tick, the unit of heartbeat and election timeouts.",
            byDefault = "1s",
            min = "1ms")
        Duration baseTick,
    @Setting(
            key = "raft-heartbeat-ticks",
            about = "Number of Raft ticks between leader heartbeats.",
            byDefault = "2",
            min = "1")
        int heartbeatTicks,
    @Setting(
            key = "raft-election-timeout-ticks",
            about =
                "Number of Raft ticks without a heartbeat before a follower starts an election.",
            byDefault = "10",
            min = "2")
        int electionTicks,
    @Setting(
            key = "raft-min-election-timeout-ticks",
            about =
                "Lower bound of the randomized election timeout, in ticks; 0 means"
                    + " raft-election-timeout-ticks.",
            byDefault = "0",
            min = "0")
        int minElectionTicks,
    @Setting(
            key = "raft-max-election-timeout-ticks",
            about =
                "Upper bound of the randomized election timeout, in ticks; 0 means twice"
                    + " raft-election-timeout-ticks.",
            byDefault = "0",
            min = "0")
        int maxElectionTicks,
    @Setting(
            key = "raft-store-max-leader-lease",
            about =
                "Duration of a leader lease after a renewal, unless store liveness prolongs it;"
                    + " shortened to what the election timeout allows.",
            byDefault = "9s",
            online = true)
        Duration maxLeaderLease,
    @Setting(
            about =
                "Whether a peer may vote right after a restart, while a leader lease may still be"
                    + " valid.",
            byDefault = "false")
        boolean allowUnsafeVoteAfterStart,
    @Setting(
            key = "raft-read-index-retry-interval-ticks",
            about = "Number of Raft ticks before an unanswered read index request is retried.",
            byDefault = "4",
            min = "1")
        int readIndexRetryTicks,
    @Setting(
            key = "raft-election-priority",
            about =
                "Election priority of this store's peers. Among equally up-to-date peers the"
                    + " highest priority wins; use a lower value in a remote data center.",
            byDefault = "0",
            min = "0")
        int priority,
    @Setting(
            about = "Whether idle regions hibernate, which stops their Raft ticks and heartbeats.",
            byDefault = "true")
        boolean hibernateRegions,
    @Setting(
            about =
                "How long a store may be silent before other stores take over its leaders; raise"
                    + " it for wide-area links. 0s leaves failover to the Raft election timeout."
                    + " Defaults to 1s, or to 0s if the Raft tick or election timeout is changed.",
            derived = true,
            max = "1m")
        @Nullable Duration storeLivenessTimeout,
    @Setting(
            about =
                "How far store-liveness-timeout grows for this store if it has stalled or been cut"
                    + " off in the last minute or two; 0s keeps it fixed.",
            byDefault = "8s",
            max = "1m")
        Duration storeLivenessMaxTimeout) {
  private static final Duration LIVENESS_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration MIN_LIVENESS_TIMEOUT = Duration.ofMillis(100);
  private static final Duration DEFAULT_TICK = Duration.ofSeconds(1);
  private static final int DEFAULT_ELECTION_TICKS = 10;

  public ElectionConfig {
    if (electionTicks <= heartbeatTicks) {
      throw new IllegalArgumentException(
          "raft-election-timeout-ticks = "
              + electionTicks
              + " must be greater than raft-heartbeat-ticks = "
              + heartbeatTicks);
    }
    if (maxLeaderLease.compareTo(baseTick.multipliedBy(electionTicks)) > 0) {
      throw new IllegalArgumentException(
          "raft-store-max-leader-lease = \""
              + new ReadableDuration(maxLeaderLease)
              + "\" must not exceed the election timeout, raft-base-tick-interval *"
              + " raft-election-timeout-ticks");
    }
    int min = minElectionTicks;
    int max = maxElectionTicks;
    if (min != 0 && min < electionTicks || max != 0 && max <= Math.max(min, 1)) {
      throw new IllegalArgumentException(
          "raft-min-election-timeout-ticks must be at least raft-election-timeout-ticks and less"
              + " than raft-max-election-timeout-ticks");
    }
    if (storeLivenessTimeout != null
        && !storeLivenessTimeout.isZero()
        && storeLivenessTimeout.compareTo(MIN_LIVENESS_TIMEOUT) < 0) {
      throw new IllegalArgumentException(
          "store-liveness-timeout = \""
              + new ReadableDuration(storeLivenessTimeout)
              + "\" must be at least 100ms, or 0s to turn store liveness off");
    }
  }

  /** Raft's election timeout, before randomization. */
  public Duration timeout() {
    return baseTick.multipliedBy(electionTicks);
  }

  /**
   * Returns the store liveness timeout. It is zero if store liveness is off, which is the default
   * when the Raft tick or the election timeout has been changed.
   */
  public Duration livenessTimeout() {
    if (storeLivenessTimeout != null) {
      return storeLivenessTimeout;
    }
    boolean hasDefaultTimers =
        baseTick.equals(DEFAULT_TICK)
            && electionTicks == DEFAULT_ELECTION_TICKS
            && (minElectionTicks == 0 || minElectionTicks == electionTicks)
            && (maxElectionTicks == 0 || maxElectionTicks == 2 * electionTicks);
    return hasDefaultTimers ? LIVENESS_TIMEOUT : Duration.ZERO;
  }

  /** The length of a leader lease: at most the time for which voters withhold their votes. */
  public long leaseNanos() {
    return Math.min(
        maxLeaderLease.toNanos(), LeaderLease.length(electionTicks, baseTick.toNanos()));
  }

  /**
   * How many ticks in advance a follower notifies its leader's store that it is about to become
   * free to vote for another candidate.
   */
  public int noticeTicks() {
    return electionTicks / 2;
  }
}
