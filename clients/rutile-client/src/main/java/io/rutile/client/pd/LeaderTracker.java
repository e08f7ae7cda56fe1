package io.rutile.client.pd;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.rutile.base.error.Async;
import io.rutile.client.pd.PdException.Kind;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.rpc.channel.CallFailures;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import io.rutile.rpc.channel.WrongServerException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks PD's members and leader. Any member answers {@code GetMembers}, so leader discovery
 * queries all members in parallel and ends with the first response that names a leader. Dead or
 * frozen members therefore cause no delay. Concurrent callers share one discovery.
 *
 * <p>Members that have not noticed a leader's failure still report that leader. So the most
 * recently failed leader is trusted again only when a majority has responded or failed, and no
 * member has reported a different leader.
 *
 * <p>Addresses may be retired or reused, so a failure at one address says nothing about the others.
 * Until a member has responded or denied access, a discovery waits for all addresses, and a late
 * response is still used.
 *
 * <p>Thread-safe; no method blocks.
 */
final class LeaderTracker {
  /** Stores pass PD's errors on as text, and clients recognize an outage by this prefix. */
  static final String NO_LEADER = "no leader among PD members";

  private static final long DISCOVERY_TIMEOUT_MILLIS = 3_000;

  /**
   * The known members of the PD cluster.
   *
   * @param urls the client URLs of all members, or the configured endpoints before the first
   *     discovery
   * @param leader the client URL of the leader; null if unknown
   */
  record Members(long clusterId, List<String> urls, @Nullable String leader) {
    /** Returns the leader in a result of {@link LeaderTracker#leader()}, which always has one. */
    String knownLeader() {
      return Objects.requireNonNull(leader);
    }
  }

  private final ChannelPool channels;
  private final List<String> endpoints;
  private final AtomicReference<@Nullable CompletableFuture<Members>> discovery =
      new AtomicReference<>();
  private volatile Members members;

  /** The leader that failed most recently. */
  private volatile @Nullable String suspected;

  /** Why the suspected leader is unreachable; cleared when it responds. Guarded by {@code this}. */
  private @Nullable String suspectFailure;

  /** The leader named in the latest GetMembers response of a discovery. Guarded by {@code this}. */
  private @Nullable String lastReportedLeader;

  LeaderTracker(ChannelPool channels, List<String> endpoints) {
    this.channels = channels;
    this.endpoints = List.copyOf(endpoints);
    this.members = new Members(0, this.endpoints, null);
  }

  Members members() {
    return members;
  }

  /** Returns why the leader is unreachable; empty if it is reachable or not believed to lead. */
  synchronized Optional<String> leaderFailure() {
    String leader = members.leader();
    boolean isBelievedLeader =
        Objects.equals(lastReportedLeader, suspected)
            && (leader == null || leader.equals(suspected));
    return isBelievedLeader ? Optional.ofNullable(suspectFailure) : Optional.empty();
  }

  /** Returns the cached leader, or starts a discovery if there is none. */
  CompletableFuture<Members> leader() {
    Members snapshot = members;
    return snapshot.leader() == null ? discover() : CompletableFuture.completedFuture(snapshot);
  }

  /**
   * Returns a channel to a member. Once the cluster ID is known, only a member of that cluster
   * accepts its calls.
   */
  Channel channel(String url) {
    return channels.channel(target(url));
  }

  private ServerTarget target(String url) {
    return new ServerTarget(members.clusterId(), 0, url);
  }

  /**
   * Forgets {@code url} as leader, so that the next request starts a discovery. Also reconnects,
   * because a follower may have taken over the leader's IP address.
   */
  void suspect(String url) {
    channels.reconnect(target(url));
    synchronized (this) {
      if (url.equals(members.leader())) {
        if (!url.equals(suspected)) {
          suspectFailure = null;
        }
        suspected = url;
        members = new Members(members.clusterId(), members.urls(), null);
      }
    }
  }

  /**
   * Refreshes the member list, so that even an idle client keeps working after all members that it
   * knew are replaced.
   */
  CompletableFuture<Members> refresh() {
    Members snapshot = members;
    String leader = snapshot.leader();
    if (leader == null) {
      return discover();
    }
    return getMembers(leader)
        .handle((response, failure) ->
            failure == null
                    && response.getHeader().getClusterId() == snapshot.clusterId()
                    && leader.equals(leaderOf(response))
                ? CompletableFuture.completedFuture(
                    replace(snapshot, new Members(snapshot.clusterId(), urlsOf(response), leader)))
                : discover())
        .thenCompose(Function.identity());
  }

  private synchronized Members replace(Members expected, Members found) {
    if (members == expected) {
      members = found;
      suspectFailure = null;
    }
    return members;
  }

  private static @Nullable String leaderOf(GetMembersResponse response) {
    return response.getLeader().getClientUrlsCount() == 0
        ? null
        : response.getLeader().getClientUrls(0);
  }

  private static List<String> union(List<String> first, List<String> second) {
    Map<String, String> byAddress = new LinkedHashMap<>();
    Stream.concat(first.stream(), second.stream())
        .forEach(url -> byAddress.putIfAbsent(ChannelPool.withoutScheme(url), url));
    return List.copyOf(byAddress.values());
  }

  private CompletableFuture<GetMembersResponse> getMembers(String url) {
    // Set the deadline after creating the channel. The first channel loads gRPC's classes, which
    // must not use up the deadline.
    Channel member = channel(url);
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(DISCOVERY_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    return Futures.of(
        ClientCalls.futureUnaryCall(
            member.newCall(PDGrpc.getGetMembersMethod(), options),
            GetMembersRequest.getDefaultInstance()));
  }

  private static List<String> urlsOf(GetMembersResponse response) {
    List<String> urls = new ArrayList<>();
    for (Member member : response.getMembersList()) {
      urls.addAll(member.getClientUrlsList());
    }
    return urls;
  }

  /** Asks the members for the leader. Fails with UNAVAILABLE if none names one. */
  CompletableFuture<Members> discover() {
    CompletableFuture<Members> result = new CompletableFuture<>();
    CompletableFuture<Members> inFlight = discovery.compareAndExchange(null, result);
    if (inFlight != null) {
      return inFlight;
    }
    List<String> urls = union(members.urls(), endpoints);
    Discovery started = new Discovery(urls, result);
    urls.forEach(started::query);
    return result;
  }

  /** One round of GetMembers requests to all addresses. State is guarded by the tracker. */
  private final class Discovery {
    private final List<String> urls;
    private final CompletableFuture<Members> result;
    private final List<String> failures = new ArrayList<>();

    /** The leader that failed last, if a member still names it. */
    private @Nullable String suspectedLeader;

    private @Nullable String leader;
    private boolean memberAnswered;
    private boolean denied;
    private int wrongClusterCount;
    private boolean ended;

    Discovery(List<String> urls, CompletableFuture<Members> result) {
      this.urls = urls;
      this.result = result;
    }

    void query(String url) {
      Async.whenComplete(
          getMembers(url),
          (response, failure) -> {
            if (failure == null) {
              onResponse(url, response);
            } else {
              onFailure(url, failure);
            }
            finishIfDecided();
          });
    }

    private void onFailure(String url, Throwable failure) {
      synchronized (LeaderTracker.this) {
        denied |= UnaryCalls.toPdException(failure).kind() == Kind.PERMISSION_DENIED;
        wrongClusterCount += WrongServerException.isCauseOf(failure) ? 1 : 0;
        String reason = url + ": " + CallFailures.describe(failure);
        failures.add(reason);
        if (url.equals(suspected)) {
          suspectFailure = CallFailures.isUnreachable(failure) ? reason : null;
        }
      }
    }

    private void onResponse(String url, GetMembersResponse response) {
      long clusterId = response.getHeader().getClusterId();
      String mismatch;
      synchronized (LeaderTracker.this) {
        long expected = members.clusterId();
        if (clusterId == 0) { // The member has only just started.
          failures.add(url + ": has no cluster ID yet");
          return;
        }
        if (expected == 0 || expected == clusterId) {
          recordResponse(url, clusterId, response);
          return;
        }
        mismatch = "cluster ID mismatch: expected " + expected + ", reached " + clusterId;
        wrongClusterCount++;
        failures.add(url + ": " + mismatch);
      }
      channels.onWrongServer(target(url), mismatch);
    }

    /**
     * Records a member's response. Its member list may be stale, so addresses are only added;
     * {@link #refresh} removes obsolete ones.
     */
    private void recordResponse(String url, long clusterId, GetMembersResponse response) {
      memberAnswered = true;
      String reportedLeader = leaderOf(response);
      String current = members.leader();
      lastReportedLeader = reportedLeader;
      if (url.equals(suspected)) {
        suspectFailure = null;
      }
      if (reportedLeader == null) {
        failures.add(url + ": knows no leader");
      } else if (reportedLeader.equals(suspected)) {
        suspectedLeader = reportedLeader;
        failures.add(url + ": reports leader " + reportedLeader + ", which failed");
      } else if (leader == null) {
        leader = reportedLeader;
        current = reportedLeader;
      }
      if (ended && current == null) {
        current = reportedLeader;
      }
      // Only a response that names a leader binds the client to a cluster ID.
      members =
          new Members(
              reportedLeader == null ? members.clusterId() : clusterId,
              union(urlsOf(response), members.urls()),
              current);
    }

    private void finishIfDecided() {
      Members found;
      PdException failure = null;
      synchronized (LeaderTracker.this) {
        int requiredResponses = memberAnswered || denied ? urls.size() / 2 + 1 : urls.size();
        if (ended || (leader == null && failures.size() < requiredResponses)) {
          return;
        }
        ended = true;
        found =
            new Members(
                members.clusterId(), members.urls(), leader != null ? leader : suspectedLeader);
        if (found.leader() != null) {
          members = found;
        } else {
          failure = failure();
        }
      }
      discovery.set(null);
      if (failure == null) {
        result.complete(found);
      } else {
        result.completeExceptionally(failure);
      }
    }

    private PdException failure() {
      if (denied || wrongClusterCount == urls.size()) {
        return new PdException(
            denied ? Kind.PERMISSION_DENIED : Kind.CLUSTER_ID_MISMATCH,
            String.join(", ", failures));
      }
      return new PdException(Kind.UNAVAILABLE, NO_LEADER + " " + urls + ": " + failures);
    }
  }

  /** Returns whether the failure means that the member is unreachable or is not the leader. */
  static boolean leaderMayHaveMoved(Throwable failure) {
    if (!(failure instanceof StatusRuntimeException status)) {
      return false;
    }
    Status.Code code = status.getStatus().getCode();
    if (code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED) {
      return true;
    }
    String text = String.valueOf(status.getStatus().getDescription());
    return text.contains("not leader")
        || text.contains("no leader")
        || text.contains("is not served")
        || text.contains("not primary");
  }
}
