package io.rutile.pd.member;

import io.rutile.meta.LeaderClient;
import io.rutile.meta.Leadership;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.RaftMetaStore;
import io.rutile.proto.pdmetapb.MemberRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes this member's name and URLs to the replicated member list. It retries with each leader
 * until the record is current, on its own virtual thread.
 *
 * <p>The peer URL is published only once per start, so that it does not overwrite a change that an
 * administrator makes before moving the member.
 */
public final class MemberPublisher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MemberPublisher.class);
  private static final long RETRY_MILLIS = 500;

  private final RaftMetaStore store;
  private final LeaderClient leader;
  private final MemberRecord self;
  private final Semaphore wake = new Semaphore(0);
  private final Thread thread;
  private volatile boolean running = true;
  private volatile boolean peerUrlPublished;
  private List<String> warnedUrls = List.of();

  public MemberPublisher(RaftMetaStore store, LeaderClient leader, MemberRecord self) {
    this.store = store;
    this.leader = leader;
    this.self = self;
    this.thread = Thread.ofVirtual().name("pd-publish").unstarted(this::run);
  }

  public void start() {
    store.onLeadershipChange(change -> wake.release());
    thread.start();
  }

  /** Whether the replicated record of this member is current. */
  public boolean isPublished() {
    MemberRecord stored = storedRecord();
    if (stored.getPeerUrlsList().equals(self.getPeerUrlsList())) {
      peerUrlPublished = true;
    }
    return peerUrlPublished && withoutPeerUrls(stored).equals(withoutPeerUrls(self));
  }

  private MemberRecord storedRecord() {
    return store.members().stream()
        .filter(member -> member.getId() == self.getId())
        .findFirst()
        .orElse(MemberRecord.getDefaultInstance());
  }

  /** Clears the peer URLs. Publishing such a record leaves the recorded peer URLs unchanged. */
  private static MemberRecord withoutPeerUrls(MemberRecord member) {
    return member.toBuilder().clearPeerUrls().build();
  }

  private void warnIfMoved() {
    List<String> urls = storedRecord().getPeerUrlsList();
    if (store.members().size() > 1
        && !urls.isEmpty()
        && !urls.equals(self.getPeerUrlsList())
        && !urls.equals(warnedUrls)) {
      warnedUrls = urls;
      LOG.atWarn()
          .addKeyValue("recorded", urls)
          .addKeyValue("advertised", self.getPeerUrlsList())
          .log(
              "advertise-peer-urls differs from this member's last known record, which the other"
                  + " members dial; to move a member, run `etcdctl member update` and restart it there");
    }
  }

  private void run() {
    try {
      while (running) {
        awaitPublish();
        warnIfMoved();
        wake.tryAcquire(RETRY_MILLIS, TimeUnit.MILLISECONDS);
        wake.drainPermits();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Tries once to publish the record, if that is needed and possible. An initial member with an
   * empty Raft log does not publish yet, because the other members treat a published record as
   * proof that the member's log has entries.
   */
  public CompletionStage<Void> publish() {
    Leadership leadership = store.leadership();
    boolean leaderless =
        leadership.leaderId() == 0
            || (leadership.leaderId() == self.getId() && !leadership.serving());
    if (isPublished() || leaderless || store.isBlankInitialMember()) {
      return CompletableFuture.completedFuture(null);
    }
    MemberRecord record = peerUrlPublished ? withoutPeerUrls(self) : self;
    return leadership.serving()
        ? store.updateMember(record)
        : leader.publish(leadership.leaderId(), record);
  }

  private void awaitPublish() {
    try {
      MetaKv.await(publish());
    } catch (MetaStoreException e) {
      LOG.atDebug()
          .addKeyValue("error", e.getMessage())
          .log("failed to publish this member's URLs; retrying");
    } catch (RuntimeException e) {
      LOG.debug("failed to publish this member's URLs; retrying", e);
    }
  }

  @Override
  public void close() {
    running = false;
    thread.interrupt();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
