package io.rutile.verify.client;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A {@link FlakyProxy} interceptor that makes the outcome of one chosen prewrite or commit
 * undetermined. The client gets no result for the request, and its retries are denied, so that a
 * test need not wait for a timeout. Thread-safe.
 */
final class CommitFaults implements ServerInterceptor {
  private static final Error DENIED =
      Error.newBuilder().setMessage("PERMISSION_DENIED: by the test").build();

  private Predicate<Request> target = _ -> false;
  private boolean delivered;
  private boolean statusChecksDenied;
  private @Nullable Request failedRequest;

  /**
   * Fails the next matching request.
   *
   * @param reachesStore true to lose the response, false to lose the request
   */
  synchronized void failNext(Predicate<Request> matcher, boolean reachesStore) {
    target = matcher;
    delivered = reachesStore;
    failedRequest = null;
  }

  synchronized void denyStatusChecks(boolean denied) {
    statusChecksDenied = denied;
  }

  /** The failed request, which a test can deliver late. */
  synchronized @Nullable Request failedRequest() {
    return failedRequest;
  }

  /** Returns the response that replaces the store's, if any, and may withhold the request. */
  private synchronized @Nullable Response intercept(Request.Builder command) {
    Request request = command.build();
    boolean matches = target.test(request);
    if (matches && failedRequest == null) {
      failedRequest = request;
      if (!delivered) {
        command.getEmptyBuilder();
      }
      return Response.getDefaultInstance();
    }
    Response.Builder denial = Response.newBuilder();
    if (statusChecksDenied && request.hasCheckTxnStatus()) {
      denial.getCheckTxnStatusBuilder().setRegionError(DENIED);
    } else if (!matches || startTs(request) != startTs(failedRequest)) {
      return null;
    } else if (request.hasPrewrite()) {
      denial.getPrewriteBuilder().setRegionError(DENIED);
    } else {
      denial.getCommitBuilder().setRegionError(DENIED);
    }
    command.getEmptyBuilder();
    return denial.build();
  }

  static long startTs(Request request) {
    return request.hasPrewrite()
        ? request.getPrewrite().getStartVersion()
        : request.getCommit().getStartVersion();
  }

  @Override
  @SuppressWarnings("unchecked") // A changed message has the type of the original.
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Map<Long, Response> replacements = new HashMap<>(); // used on the proxy's one thread
    ServerCall<Q, A> responses =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof BatchCommandsResponse batch
                    ? (A) replace(batch, replacements)
                    : message);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(responses, headers)) {
      @Override
      public void onMessage(Q message) {
        super.onMessage(
            message instanceof BatchCommandsRequest batch
                ? (Q) filter(batch, replacements)
                : message);
      }
    };
  }

  private BatchCommandsRequest filter(
      BatchCommandsRequest batch, Map<Long, Response> replacements) {
    BatchCommandsRequest.Builder changed = batch.toBuilder();
    for (int i = 0; i < batch.getRequestsCount(); i++) {
      Response replacement = intercept(changed.getRequestsBuilder(i));
      if (replacement != null) {
        replacements.put(batch.getRequestIds(i), replacement);
      }
    }
    return changed.build();
  }

  private static BatchCommandsResponse replace(
      BatchCommandsResponse batch, Map<Long, Response> replacements) {
    BatchCommandsResponse.Builder changed = batch.toBuilder();
    for (int i = 0; i < batch.getResponsesCount(); i++) {
      Response replacement = replacements.remove(batch.getRequestIds(i));
      if (replacement != null) {
        changed.setResponses(i, replacement);
      }
    }
    return changed.build();
  }
}
