package io.rutile.client.pd;

import io.grpc.CallOptions;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.Async;
import io.rutile.client.pd.PdException.Kind;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.TsoRequest;
import io.rutile.proto.pdpb.TsoResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Batches TSO requests on one stream to the leader. Callers queue while a request is in flight, and
 * its response triggers the next request, for all of them at once. So a request costs one round
 * trip at any load, and every timestamp is allocated after its caller asked for it.
 *
 * <p>When the stream breaks, the callers in flight are requeued; any timestamps lost with it are
 * never used. Callers fail once no leader has answered for {@link #MAX_ATTEMPTS} attempts.
 *
 * <p>State is guarded by {@code this}; waiters are completed outside the lock.
 */
final class TimestampBatcher {
  private static final int MAX_BATCH_SIZE = 10_000;
  private static final int MAX_ATTEMPTS = 100;

  /** The backoff before each retry. The last value repeats. */
  private static final long[] RETRY_MILLIS = {1, 10, 20, 40, 100};

  /** How often a pending request is checked, and after how many checks it counts as stalled. */
  private static final long STALL_CHECK_MILLIS = 250;

  private static final int MAX_STALL_CHECKS = 3;

  private record Waiter(int count, CompletableFuture<Long> result) {}

  private final LeaderTracker leaders;
  private final ScheduledExecutorService timer;
  private final Deque<Waiter> waiting = new ArrayDeque<>();
  private List<Waiter> inFlight = List.of();
  private @Nullable Stream stream;
  private boolean connecting;
  private boolean closed;
  private int failures;

  /** The number of checks since the request in flight was sent. */
  private int stallChecks;

  TimestampBatcher(LeaderTracker leaders, ScheduledExecutorService timer) {

    this.leaders = leaders;
    this.timer = timer;
    timer.scheduleWithFixedDelay(
        this::checkForStall, STALL_CHECK_MILLIS, STALL_CHECK_MILLIS, TimeUnit.MILLISECONDS);
  }

  /**
   * Rediscovers the leader if a request has stalled. The stream is abandoned only if there is a new
   * leader. Until one is elected, no other member could answer, and the current leader may just be
   * slow.
   */
  private void checkForStall() {
    Stream stalled;
    synchronized (this) {
      if (inFlight.isEmpty() || stream == null || ++stallChecks < MAX_STALL_CHECKS) {
        return;
      }
      stalled = stream;
    }
    Async.thenAccept(
        leaders.discover(),
        members -> {
          if (!stalled.leader.equals(members.leader())) {
            stalled.requests().cancel("the PD leader has changed", null);
          }
        });
  }

  CompletableFuture<Long> get(int count) {
    if (count <= 0) {
      throw new IllegalArgumentException("timestamp count must be positive: " + count);
    }
    CompletableFuture<Long> result = new CompletableFuture<>();
    synchronized (this) {
      if (closed) {
        return CompletableFuture.failedFuture(new PdException(Kind.CLOSED, "client is closed"));
      }
      waiting.add(new Waiter(count, result));
      maybeSendBatch();
    }
    return result;
  }

  void close() {
    List<Waiter> abandoned;
    synchronized (this) {
      closed = true;
      abandoned = takeAll();
      if (stream != null) {
        stream.requests().cancel("client is closed", null);
        stream = null;
      }
    }
    fail(abandoned, new PdException(Kind.CLOSED, "client is closed"));
  }

  /** Sends the next request if none is in flight. Called with the lock held. */
  private void maybeSendBatch() {
    if (!inFlight.isEmpty() || waiting.isEmpty() || closed) {
      return;
    }
    if (stream == null) {
      connect();
      return;
    }
    List<Waiter> batch = new ArrayList<>();
    int count = 0;
    while (!waiting.isEmpty()
        && (batch.isEmpty() || count + waiting.element().count() <= MAX_BATCH_SIZE)) {
      Waiter waiter = waiting.remove();
      batch.add(waiter);
      count += waiter.count();
    }
    inFlight = batch;
    stallChecks = 0;
    stream
        .requests()
        .onNext(
            TsoRequest.newBuilder()
                .setHeader(RequestHeader.newBuilder().setClusterId(stream.clusterId))
                .setCount(count)
                .build());
  }

  private void connect() {
    if (connecting) {
      return;
    }
    connecting = true;
    Async.whenComplete(
        leaders.leader().thenAccept(members -> open(members.clusterId(), members.knownLeader())),
        (opened, failure) -> {
          if (failure != null) {
            onBroken(null, Async.unwrap(failure));
          }
        });
  }

  private void open(long clusterId, String leader) {
    Stream opened = new Stream(clusterId, leader);
    ClientCalls.asyncBidiStreamingCall(
        leaders.channel(leader).newCall(PDGrpc.getTsoMethod(), CallOptions.DEFAULT), opened);
    synchronized (this) {
      if (opened.ended) {
        return; // The stream's failure has already been handled.
      }
      connecting = false;
      if (closed) {
        opened.requests().cancel("client is closed", null);
        return;
      }
      stream = opened;
      maybeSendBatch();
    }
  }

  private void onResponse(Stream source, TsoResponse response) {
    List<Waiter> served;
    synchronized (this) {
      if (source != stream) {
        return;
      }
      served = inFlight;
      inFlight = List.of();
      failures = 0;
      maybeSendBatch();
    }
    long last =
        TimeStamp.compose(
            response.getTimestamp().getPhysical(), response.getTimestamp().getLogical());
    long next = last - response.getCount();
    for (Waiter waiter : served) {
      next += waiter.count();
      waiter.result().complete(next);
    }
    if (next != last) {
      throw new IllegalStateException(
          "PD returned an unexpected number of timestamps: " + response.getCount());
    }
  }

  /** Handles a broken stream or a failed discovery: schedules a retry, or fails all waiters. */
  private void onBroken(@Nullable Stream source, Throwable failure) {
    PdException error = UnaryCalls.toPdException(failure);
    boolean permanent =
        error.kind() == Kind.CLUSTER_ID_MISMATCH || error.kind() == Kind.PERMISSION_DENIED;
    List<Waiter> abandoned = List.of();
    synchronized (this) {
      connecting = false;
      if (closed || (source != null && stream != null && source != stream)) {
        return;
      }
      stream = null;
      for (int i = inFlight.size() - 1; i >= 0; i--) {
        waiting.addFirst(inFlight.get(i));
      }
      inFlight = List.of();
      if (permanent || ++failures >= MAX_ATTEMPTS) {
        failures = 0;
        abandoned = takeAll();
      } else if (!waiting.isEmpty()) {
        connecting = true; // Prevents other connection attempts until the timer fires.
        int backoffIndex = Math.min(failures, RETRY_MILLIS.length) - 1;
        timer.schedule(this::reconnect, RETRY_MILLIS[backoffIndex], TimeUnit.MILLISECONDS);
      }
    }
    fail(abandoned, permanent ? error : toNoLeaderException(error));
  }

  /**
   * Adds the {@link LeaderTracker#NO_LEADER} prefix if it is missing, so that discovery and stream
   * failures are reported alike.
   */
  private static PdException toNoLeaderException(PdException last) {
    String message = String.valueOf(last.getMessage());
    return message.startsWith(LeaderTracker.NO_LEADER)
        ? last
        : new PdException(last.kind(), LeaderTracker.NO_LEADER + " answered: " + message, last);
  }

  private synchronized void reconnect() {
    connecting = false;
    maybeSendBatch();
  }

  private List<Waiter> takeAll() {
    List<Waiter> all = new ArrayList<>(inFlight);
    all.addAll(waiting);
    inFlight = List.of();
    waiting.clear();
    return all;
  }

  private static void fail(List<Waiter> waiters, PdException failure) {
    waiters.forEach(waiter -> waiter.result().completeExceptionally(failure));
  }

  private final class Stream implements ClientResponseObserver<TsoRequest, TsoResponse> {
    final long clusterId;
    final String leader;
    private @Nullable ClientCallStreamObserver<TsoRequest> requests;
    volatile boolean ended;

    Stream(long clusterId, String leader) {
      this.clusterId = clusterId;
      this.leader = leader;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<TsoRequest> requestStream) {
      requests = requestStream;
    }

    ClientCallStreamObserver<TsoRequest> requests() {
      ClientCallStreamObserver<TsoRequest> started = requests;
      if (started == null) {
        throw new IllegalStateException("the stream is not started");
      }
      return started;
    }

    @Override
    public void onNext(TsoResponse response) {
      onResponse(this, response);
    }

    @Override
    public void onError(Throwable failure) {
      ended = true;
      leaders.suspect(leader);
      onBroken(this, failure);
    }

    @Override
    public void onCompleted() {
      onError(new PdException(Kind.UNAVAILABLE, "timestamp stream to " + leader + " ended"));
    }
  }
}
