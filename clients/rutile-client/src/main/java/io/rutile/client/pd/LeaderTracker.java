package io.rutile.client.pd;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.rutile.client.pd.PdException.Kind;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.rpc.channel.CallFailures;
import io.rutile.rpc.channel.ChannelPool;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Knows the members of PD and which of them leads. Any member answers {@code GetMembers}; a
 * discovery asks all of them at once and ends with the first that names a leader, so that members
 * that are gone or stopped cost no time. Discoveries that are asked for at the same time share one.
 *
 * <p>The leader that failed last is believed again only when most members have answered and none
 * names another: those that have not noticed yet still name it.
 *
 * <p>Safe for use by any thread; nothing blocks.
 */
final class LeaderTracker {
  private static final long DISCOVERY_MILLIS = 3_000;

  /**
   * @param urls client URLs of all members, the configured endpoints before the first discovery
   * @param leader client URL of the leader, null while unknown
   */
  record Members(long clusterId, List<String> urls, @Nullable String leader) {}

  private final ChannelPool channels;
  private final List<String> endpoints;
  private final AtomicReference<@Nullable CompletableFuture<Members>> discovery =
      new AtomicReference<>();
  private volatile Members members;

  /** Who did not act as leader last. */
  private volatile @Nullable String suspected;

  LeaderTracker(ChannelPool channels, List<String> endpoints) {
    this.channels = channels;
    this.endpoints = List.copyOf(endpoints);
    this.members = new Members(0, this.endpoints, null);
  }

  Members members() {
    return members;
  }

  /** The leader as known; a stage that is complete unless the leader must be found first. */
  CompletableFuture<Members> leader() {
    Members known = members;
    return known.leader() == null ? discover() : CompletableFuture.completedFuture(known);
  }

  /** Forgets {@code url} as leader, so that the next request looks for the leader anew. */
  void suspect(String url) {
    Members known = members;
    if (url.equals(known.leader())) {
      suspected = url;
      members = new Members(known.clusterId(), known.urls(), null);
    }
  }

  /**
   * Has the leader name the members again. They may all be replaced while one leader lives, and who
   * knows only those that are gone would never find the next.
   */
  CompletableFuture<Void> refresh() {
    Members known = members;
    String leader = known.leader();
    if (leader == null) {
      return CompletableFuture.completedFuture(null); // the next call looks for them all
    }
    return askForMembers(leader)
        .handle((response, failure) -> {
          if (failure == null
              && members == known
              && response.getHeader().getClusterId() == known.clusterId()) {
            members = new Members(known.clusterId(), urlsOf(response), leader);
          }
          return null;
        });
  }

  private CompletableFuture<GetMembersResponse> askForMembers(String url) {
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(DISCOVERY_MILLIS, TimeUnit.MILLISECONDS);
    return Futures.of(
        ClientCalls.futureUnaryCall(
            channels.channel(url).newCall(PDGrpc.getGetMembersMethod(), options),
            GetMembersRequest.getDefaultInstance()));
  }

  private static List<String> urlsOf(GetMembersResponse response) {
    List<String> urls = new ArrayList<>();
    for (Member member : response.getMembersList()) {
      urls.addAll(member.getClientUrlsList());
    }
    return urls;
  }

  /** Asks the members who leads. Fails with UNAVAILABLE when nobody says. */
  CompletableFuture<Members> discover() {
    CompletableFuture<Members> mine = new CompletableFuture<>();
    CompletableFuture<Members> running = discovery.compareAndExchange(null, mine);
    if (running != null) {
      return running;
    }
    Set<String> urls = new LinkedHashSet<>(members.urls());
    urls.addAll(endpoints);
    Discovery started = new Discovery(List.copyOf(urls), mine);
    urls.forEach(started::ask);
    return mine;
  }

  /** One question to all members. State is guarded by {@code this}. */
  private final class Discovery {
    private final List<String> urls;
    private final CompletableFuture<Members> result;
    private final List<String> failures = new ArrayList<>();

    /** Names the leader that failed last. */
    private @Nullable GetMembersResponse doubtful;

    private volatile boolean denied;
    private int answers;
    private boolean ended;

    Discovery(List<String> urls, CompletableFuture<Members> result) {
      this.urls = urls;
      this.result = result;
    }

    void ask(String url) {
      askForMembers(url)
          .whenComplete((response, failure) -> {
            if (failure != null) {
              if (UnaryCalls.toPdException(failure).kind() == Kind.PERMISSION_DENIED) {
                denied = true;
              }
              failed(url, CallFailures.describe(failure));
            } else if (!response.hasLeader() || response.getLeader().getClientUrlsCount() == 0) {
              failed(url, "knows no leader");
            } else if (response.getHeader().getClusterId() == 0) { // it has only just started
              failed(url, "has no cluster ID yet");
            } else {
              named(url, response);
            }
          });
    }

    private void named(String url, GetMembersResponse response) {
      String leader = response.getLeader().getClientUrls(0);
      if (leader.equals(suspected)) {
        synchronized (this) {
          doubtful = response;
        }
        failed(url, "reports leader " + leader + ", which failed");
      } else if (end()) {
        adopt(response, result);
      }
    }

    /** When more than half have said nothing new, the others are not waited for. */
    private void failed(String url, String reason) {
      GetMembersResponse named;
      List<String> all;
      synchronized (this) {
        failures.add(url + ": " + reason);
        if (++answers <= urls.size() / 2 || ended) {
          return;
        }
        ended = true;
        named = doubtful;
        all = List.copyOf(failures);
      }
      if (named != null) {
        adopt(named, result);
      } else if (denied) {
        finish(result, new PdException(Kind.PERMISSION_DENIED, String.join(", ", all)));
      } else {
        finish(
            result,
            new PdException(Kind.UNAVAILABLE, "no leader among PD members " + urls + ": " + all));
      }
    }

    /** Whether this is the first end. */
    private synchronized boolean end() {
      boolean first = !ended;
      ended = true;
      return first;
    }
  }

  private void adopt(GetMembersResponse response, CompletableFuture<Members> result) {
    long clusterId = response.getHeader().getClusterId();
    long known = members.clusterId();
    if (known != 0 && clusterId != known) {
      finish(
          result,
          new PdException(
              Kind.CLUSTER_ID_MISMATCH,
              "PD members belong to cluster " + clusterId + ", expected " + known));
      return;
    }
    Members found = new Members(clusterId, urlsOf(response), response.getLeader().getClientUrls(0));
    members = found;
    discovery.set(null);
    result.complete(found);
  }

  private void finish(CompletableFuture<Members> result, PdException failure) {
    discovery.set(null);
    result.completeExceptionally(failure);
  }

  /**
   * Whether the failure means that the member asked does not lead (any more) or cannot be reached.
   */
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
