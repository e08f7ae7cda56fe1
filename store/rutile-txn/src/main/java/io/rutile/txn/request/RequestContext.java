package io.rutile.txn.request;

import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.txn.groups.TaskPriority;

/**
 * The scheduling state of a request. Created by a {@link Dispatcher}, and kept until the response
 * is sent.
 *
 * @param region the request's region and deadline
 * @param scope the state of the client's call, and the event loop that may run the request
 */
public record RequestContext(RegionContext region, TaskPriority priority, RequestScope scope) {
  public static RegionErrorException backloggedError() {
    return RegionErrors.serverIsBusy(
        "unread responses exceed this connection's share of server.grpc-memory-pool-quota");
  }

  public RequestContext withPriority(TaskPriority changed) {
    return new RequestContext(region, changed, scope);
  }

  public RequestContext withDeadlineNanos(long deadline) {
    return new RequestContext(region.withDeadlineNanos(deadline), priority, scope);
  }

  /** Whether the client has so many unread responses that the request should be rejected. */
  public boolean isBacklogged() {
    return scope.isBacklogged();
  }
}
