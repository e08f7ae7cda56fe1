package io.rutile.store.testing;

import io.rutile.base.clock.Clock;
import io.rutile.store.agent.Agent;
import io.rutile.store.agent.Worker;
import io.rutile.store.apply.ApplyWorker;
import io.rutile.store.disk.DiskActivity;
import io.rutile.store.disk.DiskActivity.Io;
import io.rutile.store.loop.LogWriter;
import io.rutile.store.loop.StoreLoop;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Simulates slow and hung disks for one run of a store. The simulation's thread must never block,
 * so an agent that would wait for its disk is skipped until its I/O completes.
 */
public final class SimLatency {
  /** The latency of a disk that hangs. */
  public static final long HUNG = Long.MAX_VALUE / 4;

  private record PendingIo(Io io, long startNanos) {}

  private final Clock clock;
  private final DiskActivity activity;
  private final boolean loopsWriteLog;
  private final Map<Io, Long> latencies = new EnumMap<>(Io.class);
  private final Map<Agent, PendingIo> waiting = new LinkedHashMap<>();
  private final List<String> stalled = new ArrayList<>();
  private boolean logReadsCached;

  SimLatency(Clock clock, DiskActivity activity, boolean loopsWriteLog) {
    this.clock = clock;
    this.activity = activity;
    this.loopsWriteLog = loopsWriteLog;
  }

  /** Sets the latency of one kind of I/O, including operations already in flight. */
  public void set(Io io, long nanos) {
    latencies.put(io, nanos);
  }

  /** Makes later Raft log reads hit the page cache, so that disk latency does not affect them. */
  public void cacheLogReads() {
    logReadsCached = true;
  }

  /** Makes both disks hang, as in a frozen file system. */
  public void freeze() {
    for (Io io : Io.values()) {
      set(io, HUNG);
    }
  }

  /**
   * Returns the bytes of entries queued for the store loops and apply workers that are waiting for
   * a disk.
   */
  public long queuedBytes() {
    return waiting.keySet().stream().mapToLong(agent -> agent.mailbox().bytes()).sum();
  }

  public long queuedMessages() {
    return waiting.keySet().stream().mapToLong(agent -> agent.mailbox().messages()).sum();
  }

  /** Stops the agents whose names have this prefix. The store's disk checks see no slow I/O. */
  public void stall(String prefix) {
    stalled.add(prefix);
  }

  public void resume(String prefix) {
    stalled.remove(prefix);
  }

  private boolean isStalled(Agent agent) {
    for (String prefix : stalled) {
      if (agent.name().startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  public void heal() {
    latencies.clear();
  }

  /**
   * Starts or ends the disk operation of an agent that has work, and returns whether it may run.
   */
  boolean admit(Agent agent) {
    if (isStalled(agent)) {
      return false;
    }
    Io io = latencies.isEmpty() && waiting.isEmpty() ? null : ioOf(agent);
    if (io != null && latency(io) > 0 && agent.mailbox().size() > 0) {
      waiting.computeIfAbsent(agent, _ -> new PendingIo(io, activity.begin(io)));
    }
    PendingIo operation = waiting.get(agent);
    if (operation == null) {
      return true;
    }
    if (clock.monotonicNanos() < endOf(operation)) {
      return false;
    }
    waiting.remove(agent);
    activity.end(operation.io(), operation.startNanos());
    return true;
  }

  boolean hasNoDelays() {
    return latencies.isEmpty() && waiting.isEmpty() && stalled.isEmpty();
  }

  boolean isRunning(Agent agent) {
    return !waiting.containsKey(agent) && !isStalled(agent);
  }

  /** Returns when the next I/O completes, on the store's clock. */
  long nextEndNanos() {
    long next = Long.MAX_VALUE;
    for (PendingIo operation : waiting.values()) {
      next = latency(operation.io()) == HUNG ? next : Math.min(next, endOf(operation));
    }
    return next;
  }

  private long endOf(PendingIo operation) {
    return operation.startNanos() + latency(operation.io());
  }

  private long latency(Io io) {
    return latencies.getOrDefault(io, 0L);
  }

  private @Nullable Io ioOf(Agent agent) {
    return switch (agent) {
      case LogWriter _ -> Io.LOG;
      case StoreLoop _ -> loopsWriteLog ? Io.LOG : null;
      case ApplyWorker _ -> Io.DATA;
      case Worker worker when worker.name().startsWith("log-fetch") && !logReadsCached -> Io.LOG;
      case Worker worker when worker.name().startsWith("background") -> Io.DATA_SYNC;
      default -> null;
    };
  }
}
