package io.rutile.meta.peer;

import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.rpc.channel.ChannelPool;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tracks this member's connections (links) to the other members, and their addresses.
 *
 * <p>The member list alone is not enough. A member that was down while another member joined or
 * moved learns of the change from the log. But it gets the log only by responding to the leader,
 * and the leader may be the member that joined or moved. So if a sender is unknown, or has applied
 * more of the log, responses go to the URL that it includes with its messages. Such a link lasts
 * until the member list changes, and the sender's next message restores it if it is still needed.
 *
 * <p>Thread-safe. Changes are guarded by {@code this}; lookups take no lock.
 */
public final class PeerLinks<L extends PeerLinks.Link> {
  /** A connection to one member at one address. */
  public interface Link {
    String address();

    /** Closes after sending the messages that it has accepted. */
    void finish();

    /** Closes at once. */
    void close();
  }

  /** Twice the maximum number of members. */
  static final int MAX_LINKS = 128;

  private final long selfId;
  private final BiFunction<Long, String, L> connect;
  private final Map<Long, L> links = new ConcurrentHashMap<>();
  private final Map<Long, String> recordedUrls = new HashMap<>();
  private boolean closed;

  /**
   * @param connect creates the link to a member at an address, without blocking
   */
  public PeerLinks(long selfId, BiFunction<Long, String, L> connect) {
    this.selfId = selfId;
    this.connect = connect;
  }

  public @Nullable L get(long memberId) {
    return links.get(memberId);
  }

  Map<Long, L> all() {
    return Collections.unmodifiableMap(links);
  }

  /** Updates the links from the applied member list. */
  public synchronized void updateMembers(List<MemberRecord> members) {
    recordedUrls.clear();
    for (MemberRecord member : members) {
      if (member.getPeerUrlsCount() > 0) {
        recordedUrls.put(member.getId(), member.getPeerUrls(0));
      }
    }
    recordedUrls.forEach(this::link);
    links.forEach((id, link) -> {
      if (!recordedUrls.containsKey(id)) {
        links.remove(id);
        link.finish();
      }
    });
  }

  /**
   * Records the URL that a sender included with its accepted messages.
   *
   * @param senderIsAhead whether the sender has applied more of the log than this member
   */
  synchronized void learnAddress(long memberId, String url, boolean senderIsAhead) {
    if (links.size() < MAX_LINKS || links.containsKey(memberId)) {
      link(memberId, senderIsAhead ? url : recordedUrls.getOrDefault(memberId, url));
    }
  }

  private void link(long memberId, String url) {
    String address = ChannelPool.withoutScheme(url);
    L existing = links.get(memberId);
    if (closed || memberId == selfId || (existing != null && existing.address().equals(address))) {
      return;
    }
    links.put(memberId, connect.apply(memberId, address));
    if (existing != null) {
      existing.close();
    }
  }

  synchronized void close() {
    closed = true;
    links.values().forEach(Link::close);
  }
}
