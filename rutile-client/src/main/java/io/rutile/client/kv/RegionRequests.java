package io.rutile.client.kv;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.errorpb.NotLeader;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.rpc.channel.ChannelPool;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Sends requests to the region of a key and repeats them while region errors say that another place
 * or a later time will do. Blocks the calling thread. Safe for use by any thread.
 */
final class RegionRequests {
  private static final long ATTEMPT_MILLIS = 10_000;

  /** An answer and the region that gave it. */
  record Answer<A>(A value, CachedRegion region) {}

  private final ChannelPool channels;
  private final RegionCache regions;
  private final KeyMode mode;
  private final Clock clock;

  RegionRequests(ChannelPool channels, PdClient pd, KeyMode mode, Clock clock) {
    this.channels = channels;
    this.regions = new RegionCache(pd, clock);
    this.mode = mode;
    this.clock = clock;
  }

  KeyMode mode() {
    return mode;
  }

  Backoff backoff(long limitMillis) {
    return new Backoff(clock, limitMillis);
  }

  /**
   * Sends one request to the region of {@code key} until an answer without region error comes.
   *
   * @param key as requests carry it
   * @throws KvException TIMEOUT, or UNDETERMINED when an attempt was cut off that may have taken
   *     effect
   */
  <Q, A> Answer<A> send(byte[] key, Rpc<Q, A> rpc, Function<Context, Q> request, Backoff backoff) {
    return send(key, rpc, (region, context) -> request.apply(context), backoff);
  }

  /**
   * As {@link #send}, for requests that must not take effect twice: one that was cut off after it
   * had left is not repeated.
   *
   * @throws KvException UNDETERMINED then
   */
  <Q, A> A sendOnce(byte[] key, Rpc<Q, A> rpc, Function<Context, Q> request, Backoff backoff) {
    return send(key, rpc, (region, context) -> request.apply(context), backoff, false).value();
  }

  /** As above, for requests that depend on the region's bounds. */
  <Q, A> Answer<A> send(
      byte[] key, Rpc<Q, A> rpc, BiFunction<CachedRegion, Context, Q> request, Backoff backoff) {
    return send(key, rpc, request, backoff, true);
  }

  private <Q, A> Answer<A> send(
      byte[] key,
      Rpc<Q, A> rpc,
      BiFunction<CachedRegion, Context, Q> request,
      Backoff backoff,
      boolean repeatable) {
    byte[] regionKey = mode.toRegion(key);
    while (true) {
      try {
        Optional<CachedRegion> located = locate(regionKey, backoff);
        if (located.isEmpty()) {
          backoff.pause("no region found for key " + Bytes.hex(key));
          continue;
        }
        Optional<A> answer = attempt(located.get(), rpc, request, backoff);
        if (answer.isPresent()) {
          return new Answer<>(answer.get(), located.get());
        }
      } catch (Interrupted interrupted) {
        if (interrupted.sent && !repeatable) {
          throw new KvException(KvException.Kind.UNDETERMINED, interrupted.reason);
        }
        backoff.pauseForLeader(interrupted.reason);
      }
    }
  }

  /**
   * Splits keys by the region that holds them, in order of first appearance. The split is a guess
   * of the moment: a region error tells when it was wrong, and the caller splits again.
   */
  <T> Map<CachedRegion, List<T>> byRegion(
      List<T> items, Function<T, byte[]> keyOf, Backoff backoff) {
    Map<CachedRegion, List<T>> groups = new LinkedHashMap<>();
    for (T item : items) {
      byte[] regionKey = mode.toRegion(keyOf.apply(item));
      Optional<CachedRegion> region = locate(regionKey, backoff);
      while (region.isEmpty()) {
        backoff.pause("no region found for key " + Bytes.hex(keyOf.apply(item)));
        region = locate(regionKey, backoff);
      }
      groups.computeIfAbsent(region.get(), any -> new ArrayList<>()).add(item);
    }
    return groups;
  }

  /**
   * Sends one repeatable request to each region that holds some of the keys, regrouping and
   * retrying until {@code handler} has accepted a response for every key.
   *
   * @param handler gets the keys of a request and its response; returns false to send them again
   */
  <Q, A> void sendToEach(
      List<ByteString> keys,
      Rpc<Q, A> rpc,
      BiFunction<Context, List<ByteString>, Q> request,
      BiPredicate<List<ByteString>, A> handler,
      Backoff backoff) {
    List<ByteString> left = keys;
    while (!left.isEmpty()) {
      List<ByteString> again = new ArrayList<>();
      byRegion(left, ByteString::toByteArray, backoff)
          .forEach((region, some) -> {
            Optional<A> response =
                attemptRepeatable(region, rpc, context -> request.apply(context, some), backoff);
            if (response.isEmpty() || !handler.test(some, response.get())) {
              again.addAll(some);
            }
          });
      left = again;
    }
  }

  /** Like {@link #attempt}, but a request that was cut off also yields nothing, after a pause. */
  <Q, A> Optional<A> attemptRepeatable(
      CachedRegion region, Rpc<Q, A> rpc, Function<Context, Q> request, Backoff backoff) {
    try {
      return attempt(region, rpc, (_, context) -> request.apply(context), backoff);
    } catch (Interrupted interrupted) {
      backoff.pauseForLeader(interrupted.reason);
      return Optional.empty();
    }
  }

  /**
   * Sends one request to exactly {@code region}; nothing when a region error came, after which the
   * caller splits its keys anew.
   *
   * @throws Interrupted when the request was cut off and may have taken effect
   */
  private <Q, A> Optional<A> attempt(
      CachedRegion region,
      Rpc<Q, A> rpc,
      BiFunction<CachedRegion, Context, Q> request,
      Backoff backoff) {
    String address = address(region, backoff);
    Departure departure = new Departure();
    A answer;
    try {
      answer =
          ClientCalls.blockingUnaryCall(
              channels.channel(address),
              rpc.method(),
              CallOptions.DEFAULT
                  .withDeadlineAfter(ATTEMPT_MILLIS, TimeUnit.MILLISECONDS)
                  .withStreamTracerFactory(departure),
              request.apply(region, contextOf(region)));
    } catch (StatusRuntimeException e) {
      if (departure.happened && !isRefusal(e.getStatus().getCode())) {
        backoff.becomeUndetermined();
      }
      throw onFailure(region, address, departure.happened, backoff, e);
    }
    Error error = rpc.regionError().apply(answer);
    if (error == null) {
      return Optional.of(answer);
    }
    if (error.hasUndeterminedResult()) {
      backoff.becomeUndetermined();
      throw new Interrupted(error.getMessage(), true);
    }
    onRegionError(region, error, backoff);
    return Optional.empty();
  }

  /**
   * Where a walk over [.., end) goes on after {@code region}, as requests carry it; nothing when
   * the region was the last.
   */
  Optional<byte[]> after(CachedRegion region, byte[] end) {
    byte[] regionEnd = mode.boundToRequest(region.endKey());
    boolean last = regionEnd.length == 0 || (end.length > 0 && Bytes.compare(regionEnd, end) >= 0);
    return last ? Optional.empty() : Optional.of(regionEnd);
  }

  private Optional<CachedRegion> locate(byte[] regionKey, Backoff backoff) {
    try {
      return regions.locate(regionKey);
    } catch (PdException e) {
      throw endedBy(e, backoff);
    }
  }

  private String address(CachedRegion region, Backoff backoff) {
    try {
      return regions.address(region.leader().getStoreId());
    } catch (PdException e) {
      throw endedBy(e, backoff);
    }
  }

  /** PD's failure is the outcome only if no attempt may have taken effect before. */
  private static RutileException endedBy(PdException failure, Backoff backoff) {
    return backoff.undetermined()
        ? new KvException(KvException.Kind.UNDETERMINED, "PD: " + failure.getMessage(), failure)
        : failure;
  }

  /** Whether a status is sent only in place of doing anything. */
  private static boolean isRefusal(Status.Code code) {
    return switch (code) {
      case UNIMPLEMENTED, INVALID_ARGUMENT, PERMISSION_DENIED, UNAUTHENTICATED -> true;
      case OK,
          CANCELLED,
          UNKNOWN,
          DEADLINE_EXCEEDED,
          NOT_FOUND,
          ALREADY_EXISTS,
          RESOURCE_EXHAUSTED,
          FAILED_PRECONDITION,
          ABORTED,
          OUT_OF_RANGE,
          INTERNAL,
          UNAVAILABLE,
          DATA_LOSS ->
          false;
    };
  }

  private Context contextOf(CachedRegion region) {
    return Context.newBuilder()
        .setRegionId(region.meta().getId())
        .setRegionEpoch(region.meta().getRegionEpoch())
        .setPeer(region.leader())
        .setApiVersion(mode.version())
        .build();
  }

  private RuntimeException onFailure(
      CachedRegion region,
      String address,
      boolean sent,
      Backoff backoff,
      StatusRuntimeException failure) {
    String reason =
        "store " + region.leader().getStoreId() + " at " + address + ": " + failure.getMessage();
    Status.Code code = failure.getStatus().getCode();
    if (code == Status.Code.UNAVAILABLE
        || code == Status.Code.DEADLINE_EXCEEDED
        || code == Status.Code.CANCELLED
        || code == Status.Code.RESOURCE_EXHAUSTED) {
      regions.unreachable(region);
      return new Interrupted(reason, sent);
    }
    return new KvException(backoff.settle(KvException.Kind.ABORTED), reason, failure);
  }

  private void onRegionError(CachedRegion region, Error error, Backoff backoff) {
    if (error.hasNotLeader()) {
      onNotLeader(region, error.getNotLeader(), backoff, error.getMessage());
      return;
    }
    if (error.hasEpochNotMatch() && error.getEpochNotMatch().getCurrentRegionsCount() > 0) {
      regions.replace(region, error.getEpochNotMatch().getCurrentRegionsList());
      return;
    }
    if (error.hasRaftEntryTooLarge()) {
      throw new KvException(backoff.settle(KvException.Kind.ABORTED), error.getMessage());
    }
    boolean sameplace =
        error.hasServerIsBusy()
            || error.hasMaxTimestampNotSynced()
            || error.hasReadIndexNotReady()
            || error.hasProposalInMergingMode()
            || error.hasDiskFull();
    if (!sameplace) {
      regions.forget(region);
    }
    backoff.pause(error.getMessage());
  }

  /**
   * A peer that names a leader out of reach will have another one soon, or lead itself: it is asked
   * again.
   */
  private void onNotLeader(
      CachedRegion region, NotLeader refusal, Backoff backoff, String message) {
    if (!refusal.hasLeader()) {
      regions.askAnother(region);
    } else if (regions.leaderIs(region, refusal.getLeader())) {
      return;
    }
    backoff.pauseForLeader(message);
  }

  /** A request whose answer did not come: if it was sent, it may have taken effect. */
  private static final class Interrupted extends RuntimeException {
    private final String reason;
    private final boolean sent;

    Interrupted(String reason, boolean sent) {
      super(reason, null, false, false);
      this.reason = reason;
      this.sent = sent;
    }
  }

  /** Notes whether anything of a call was handed to a connection. */
  private static final class Departure extends ClientStreamTracer.Factory {
    private volatile boolean happened;

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void outboundMessage(int sequence) {
          happened = true;
        }
      };
    }
  }
}
