package io.rutile.txn.request;

import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.txn.groups.TaskPriority;

/**
 * A request as the store schedules it. Created by a {@link Dispatcher}, and kept until the
 * response.
 *
 * @param region the request's region and deadline
 * @param scope the client's call and the inline budget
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

  /** Whether its client has so many unread responses that it should be refused. */
  public boolean isBacklogged() {
    return scope.isBacklogged();
  }
}
