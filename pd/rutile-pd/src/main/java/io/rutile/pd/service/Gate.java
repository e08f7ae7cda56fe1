package io.rutile.pd.service;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.RutileException;
import io.rutile.meta.MetaStoreException;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.gc.GcException;
import io.rutile.pd.member.LeaderCycle;
import io.rutile.pd.tso.TimestampOracle;
import io.rutile.pd.tso.TsoException;
import io.rutile.pd.tso.TsoMetrics;
import io.rutile.proto.pdpb.Error;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.rpc.server.UnaryReply;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checks common to most of PD's RPCs: this member is the leader, and the cluster ID matches. It
 * also converts failures to responses. Errors in the request go in the response header, with status
 * OK. Other errors become gRPC statuses. Clients search a status's text for {@code "not leader"},
 * or, before version 8.0, for {@code "is not leader"}.
 */
public final class Gate {
  private static final Logger LOG = LoggerFactory.getLogger(Gate.class);

  private final LeaderCycle cycle;

  public Gate(LeaderCycle cycle) {
    this.cycle = cycle;
  }

  /**
   * Returns the leader's session after checking the cluster ID.
   *
   * @throws StatusRuntimeException UNAVAILABLE if this member is not the leader, or
   *     FAILED_PRECONDITION if the cluster ID does not match
   */
  LeaderSession session(RequestHeader header) {
    LeaderSession session = leader();
    checkCluster(header.getClusterId(), session.clusterId());
    return session;
  }

  /** Like {@link #session}, but returns the oracle, which serves before a new session does. */
  TimestampOracle oracle(RequestHeader header) {
    LeaderCycle.Timestamps serving = cycle.timestamps();
    if (serving == null) {
      throw notLeader();
    }
    checkCluster(header.getClusterId(), serving.clusterId());
    return serving.oracle();
  }

  TsoMetrics tsoMetrics() {
    return cycle.tsoMetrics();
  }

  private static void checkCluster(long requestClusterId, long clusterId) {
    if (requestClusterId != clusterId) {
      throw Status.FAILED_PRECONDITION
          .withDescription(
              "mismatch cluster id, need "
                  + Long.toUnsignedString(clusterId)
                  + " but got "
                  + Long.toUnsignedString(requestClusterId))
          .asRuntimeException();
    }
  }

  /** Returns the leader's session without checking the cluster ID. */
  LeaderSession leader() {
    LeaderSession session = cycle.session();
    if (session == null) {
      throw notLeader();
    }
    return session;
  }

  /**
   * Handles a region lookup. A follower's region map may lag, so a follower responds to a caller
   * that allows follower reads with REGION_NOT_FOUND, which makes the caller retry on the leader.
   */
  <R> void handleRegionLookup(
      StreamObserver<R> out,
      RequestHeader header,
      Function<LeaderSession, R> call,
      Function<ResponseHeader, R> errorResponse) {
    if (cycle.session() != null) {
      handle(out, header, call, errorResponse);
      return;
    }
    reply(
        out,
        () -> {
          if (!FollowerReads.isAllowed()) {
            throw Status.UNAVAILABLE
                .withDescription("this PD member is not leader and follower handling not allowed")
                .asRuntimeException();
          }
          long clusterId = cycle.clusterId();
          checkCluster(header.getClusterId(), clusterId);
          return errorResponse.apply(
              error(clusterId, ErrorType.REGION_NOT_FOUND, "region not found in this follower"));
        });
  }

  static StatusRuntimeException notLeader() {
    return Status.UNAVAILABLE.withDescription("this PD member is not leader").asRuntimeException();
  }

  /** The header of a successful response. */
  ResponseHeader header() {
    long clusterId = cycle.clusterId();
    return clusterId == 0
        ? error(0, ErrorType.NOT_BOOTSTRAPPED, "cluster id is not ready")
        : ResponseHeader.newBuilder().setClusterId(clusterId).build();
  }

  static ResponseHeader error(long clusterId, ErrorType type, String message) {
    return ResponseHeader.newBuilder()
        .setClusterId(clusterId)
        .setError(Error.newBuilder().setType(type).setMessage(message))
        .build();
  }

  /** Handles a unary call. {@code errorResponse} builds an error response from its header. */
  <R> void handle(
      StreamObserver<R> out,
      RequestHeader header,
      Function<LeaderSession, R> call,
      Function<ResponseHeader, R> errorResponse) {
    reply(
        out,
        () -> {
          LeaderSession session = session(header);
          try {
            return call.apply(session);
          } catch (ClusterException e) {
            return errorResponse.apply(error(session.clusterId(), e.type(), message(e)));
          } catch (GcException e) {
            return errorResponse.apply(error(session.clusterId(), ErrorType.UNKNOWN, message(e)));
          }
        });
  }

  private static String message(RuntimeException e) {
    String message = e.getMessage();
    return message == null ? e.toString() : message;
  }

  /** Runs the call, and sends its response or the status for its failure. */
  static <R> void reply(StreamObserver<R> out, Supplier<R> call) {
    UnaryReply.send(out, call, Gate::status);
  }

  static StatusRuntimeException status(RuntimeException failure) {
    return switch (failure) {
      case StatusRuntimeException status -> status;
      case MetaStoreException meta -> status(meta);
      case CancellationException cancellation -> notLeader();
      case CompletionException wrapper when wrapper.getCause() instanceof RuntimeException cause ->
          status(cause);
      case TsoException tso -> Status.UNKNOWN.withDescription(message(tso)).asRuntimeException();
      case RutileException expected ->
          Status.UNKNOWN.withDescription(message(expected)).asRuntimeException();
      default -> {
        LOG.error("gRPC request to this PD member failed with an internal error", failure);
        yield Status.INTERNAL.withDescription(failure.toString()).asRuntimeException();
      }
    };
  }

  private static StatusRuntimeException status(MetaStoreException failure) {
    return switch (failure.kind()) {
      case NOT_LEADER -> notLeader();
      case CLOSED -> Status.UNAVAILABLE.withDescription("server not started").asRuntimeException();
      case UNKNOWN_OUTCOME, BUSY ->
          Status.UNAVAILABLE.withDescription(message(failure)).asRuntimeException();
      case COMPACTED, FUTURE_REVISION ->
          Status.OUT_OF_RANGE.withDescription(message(failure)).asRuntimeException();
      case TOO_MANY_REQUESTS, NO_SPACE ->
          Status.RESOURCE_EXHAUSTED.withDescription(failure.getMessage()).asRuntimeException();
      case LEASE_NOT_FOUND ->
          Status.NOT_FOUND.withDescription(message(failure)).asRuntimeException();
      case LEASE_EXISTS, MEMBER, REMOVED ->
          Status.FAILED_PRECONDITION.withDescription(message(failure)).asRuntimeException();
      case INVALID, KEY_NOT_FOUND ->
          Status.INVALID_ARGUMENT.withDescription(message(failure)).asRuntimeException();
    };
  }
}
