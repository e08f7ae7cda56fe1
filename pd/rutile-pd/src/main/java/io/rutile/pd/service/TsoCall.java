package io.rutile.pd.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.Async;
import io.rutile.pd.tso.TimestampOracle;
import io.rutile.proto.pdpb.Timestamp;
import io.rutile.proto.pdpb.TsoRequest;
import io.rutile.proto.pdpb.TsoResponse;
import io.rutile.rpc.server.PacedRequests;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * One TSO stream, with one response per request, in order. After the client half-closes, the stream
 * ends with OK following the last response.
 *
 * <p>It runs on the event loop, since a thread handoff costs many times more than allocating a
 * timestamp. Only a request that finds the TSO window exhausted waits on its own thread, and the
 * stream is not read meanwhile.
 */
final class TsoCall implements StreamObserver<TsoRequest> {
  /** The number of attempts while the window is exhausted. */
  private static final int MAX_TRIES = 10;

  private static final long RETRY_NANOS = 50_000_000L;

  /** One in this many requests is timed. Must be a power of two. */
  private static final int SAMPLE_INTERVAL = 16;

  private final Gate gate;
  private final ServerCallStreamObserver<TsoResponse> out;
  private final PacedRequests paced;
  private volatile boolean ended;

  /** The last request that had to wait. */
  private CompletableFuture<?> waiting = CompletableFuture.completedFuture(null);

  private int requests;

  TsoCall(Gate gate, StreamObserver<TsoResponse> out) {
    this.gate = gate;
    this.out = (ServerCallStreamObserver<TsoResponse>) out;
    this.paced = new PacedRequests(this.out);
  }

  @Override
  public void onNext(TsoRequest request) {
    if (!ended && !tryRespond(request, false)) {
      waiting =
          CompletableFuture.runAsync(() -> tryRespond(request, true), Thread::startVirtualThread);
    }
  }

  /**
   * Responds to a request. Returns false without responding if the window is exhausted and {@code
   * mayWait} is false.
   */
  private boolean tryRespond(TsoRequest request, boolean mayWait) {
    boolean timed = (requests++ & SAMPLE_INTERVAL - 1) == 0;
    long startNanos = timed ? gate.tsoMetrics().nanos() : 0;
    try {
      TimestampOracle oracle = gate.oracle(request.getHeader());
      long count = Integer.toUnsignedLong(request.getCount());
      long last = mayWait ? allocate(oracle, count) : oracle.allocate(count);
      if (last == TimestampOracle.RETRY) {
        return false;
      }
      out.onNext(
          TsoResponse.newBuilder()
              .setHeader(gate.header())
              .setCount(request.getCount())
              .setTimestamp(timestamp(last))
              .build());
      if (timed) {
        gate.tsoMetrics().recordLatency(startNanos, SAMPLE_INTERVAL);
      }
      paced.next();
    } catch (RuntimeException e) {
      ended = true;
      out.onError(Gate.status(e));
    }
    return true;
  }

  static Timestamp timestamp(long composed) {
    return Timestamp.newBuilder()
        .setPhysical(TimestampOracle.physical(composed))
        .setLogical(TimestampOracle.logical(composed))
        .build();
  }

  /** Allocates {@code count} timestamps and returns the last. Waits if the window is exhausted. */
  static long allocate(TimestampOracle oracle, long count) {
    for (int tries = 0; tries < MAX_TRIES; tries++) {
      long last = oracle.allocate(count);
      if (last != TimestampOracle.RETRY) {
        return last;
      }
      LockSupport.parkNanos(RETRY_NANOS);
    }
    throw Status.UNKNOWN
        .withDescription("generate tso failed, maximum number of retries exceeded")
        .asRuntimeException();
  }

  @Override
  public void onError(Throwable cause) {
    ended = true;
  }

  @Override
  public void onCompleted() {
    Async.thenRun(waiting, this::complete);
  }

  private void complete() {
    if (!ended) {
      ended = true;
      out.onCompleted();
    }
  }
}
