package io.rutile.pd.service;

import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.rutile.meta.MetaStore;
import io.rutile.meta.peer.MemberChannels;
import io.rutile.pd.member.MemberDirectory;
import io.rutile.pd.sync.RegionReplica;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.SyncRegionRequest;
import io.rutile.proto.pdpb.SyncRegionResponse;
import java.util.Iterator;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The follower's end of region sync: a thread that streams the leader's region map into this
 * member's {@link RegionReplica}, and reconnects whenever the leader changes.
 *
 * <p>A leader that runs a release without region sync responds with UNIMPLEMENTED. The replica then
 * keeps its current regions, and this member learns the rest from heartbeats if it becomes leader.
 *
 * <p>The thread is never interrupted, because that would close the replica's file channel.
 */
public final class RegionSyncClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RegionSyncClient.class);

  private static final long MIN_RETRY_MILLIS = 20;
  private static final long MAX_RETRY_MILLIS = 1_000;

  private final MetaStore store;
  private final MemberDirectory members;
  private final MemberChannels channels;
  private final RegionReplica replica;
  private final Semaphore leaderChanged = new Semaphore(0);
  private final Thread thread =
      Thread.ofPlatform().daemon().name("pd-region-sync").unstarted(this::run);
  private volatile Context.CancellableContext attempt = Context.ROOT.withCancellation();
  private volatile boolean running = true;

  // Owned by the thread.
  private long retryMillis = MIN_RETRY_MILLIS;
  private boolean failureLogged;

  public RegionSyncClient(
      MetaStore store, MemberDirectory members, MemberChannels channels, RegionReplica replica) {
    this.store = store;
    this.members = members;
    this.channels = channels;
    this.replica = replica;
  }

  public void start() {
    store.onLeadershipChange(leadership -> reconnect());
    thread.start();
  }

  private void reconnect() {
    leaderChanged.release();
    attempt.cancel(null);
  }

  private void run() {
    try {
      while (running) {
        try (Context.CancellableContext context = Context.ROOT.withCancellation()) {
          attempt = context; // Set before reading the leader, so that no leader change is missed.
          Member leader = members.leader();
          if (running && leader != null && leader.getMemberId() != members.selfId()) {
            context.run(() -> syncFrom(leader));
          }
        }
        if (leaderChanged.tryAcquire(retryMillis, TimeUnit.MILLISECONDS)) {
          leaderChanged.drainPermits();
          resetBackoff();
        } else {
          retryMillis = Math.min(MAX_RETRY_MILLIS, 2 * retryMillis);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void resetBackoff() {
    retryMillis = MIN_RETRY_MILLIS;
    failureLogged = false;
  }

  private void syncFrom(Member leader) {
    SyncRegionRequest request =
        SyncRegionRequest.newBuilder()
            .setMember(
                Member.newBuilder().setMemberId(members.selfId()).setName(members.selfName()))
            .build();
    try {
      Iterator<SyncRegionResponse> pages =
          ClientCalls.blockingServerStreamingCall(
              channels.to(leader.getMemberId(), leader.getClientUrls(0)),
              PDGrpc.getSyncRegionsMethod(),
              CallOptions.DEFAULT,
              request);
      while (pages.hasNext() && !Context.current().isCancelled()) {
        replica.apply(pages.next());
        resetBackoff();
      }
    } catch (RuntimeException e) {
      logIfPersistent(leader, e);
    }
  }

  /** Failures are normal during an election, so only one that outlasts the backoff is logged. */
  private void logIfPersistent(Member leader, RuntimeException failure) {
    if (failureLogged || retryMillis < MAX_RETRY_MILLIS || Context.current().isCancelled()) {
      return;
    }
    failureLogged = true;
    if (Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED) {
      LOG.atInfo()
          .addKeyValue("leader", leader.getName())
          .log("PD leader does not support region sync; waiting for it to be upgraded");
    } else {
      LOG.atWarn()
          .addKeyValue("leader", leader.getName())
          .addKeyValue("error", failure.getMessage())
          .log("failed to sync regions from the PD leader; retrying");
    }
  }

  @Override
  public void close() {
    running = false;
    reconnect();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
