package io.rutile.pd.member;

import io.rutile.meta.MessageFile;
import io.rutile.meta.PeerTransport;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.pdmetapb.MemberIdentity;
import io.rutile.proto.pdmetapb.MemberRecord;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A transport decorator that copies the member list into the identity file whenever the list
 * changes. That lets a {@link MemberRebuild} find the other members even if the snapshot is lost.
 *
 * <p>Owned by: the store's thread.
 */
public final class KnownMembers implements PeerTransport {
  private static final Logger LOG = LoggerFactory.getLogger(KnownMembers.class);

  private final PeerTransport transport;
  private final MessageFile<MemberIdentity> file;
  private MemberIdentity saved;

  /** {@code directory} is the member's directory, which must have an identity file. */
  public KnownMembers(Path directory, PeerTransport transport) {
    this.transport = transport;
    this.file = MemberSetup.identityFile(directory);
    this.saved = Objects.requireNonNull(file.load());
  }

  /**
   * Whether the member has participated in its Raft group. A member's record gets its client URLs
   * only after it has joined the group.
   */
  static boolean hasParticipated(MemberIdentity identity) {
    return identity.getContactsList().stream()
        .anyMatch(
            member -> member.getId() == identity.getMemberId() && member.getClientUrlsCount() > 0);
  }

  @Override
  public void updateMembers(List<MemberRecord> members) {
    transport.updateMembers(members);
    MemberIdentity next = saved.toBuilder().clearContacts().addAllContacts(members).build();
    if (hasParticipated(next) && !next.equals(saved)) {
      try {
        file.save(next);
        saved = next;
      } catch (UncheckedIOException e) {
        LOG.warn("failed to record the PD members in the identity file", e);
      }
    }
  }

  @Override
  public void send(List<Message> messages) {
    transport.send(messages);
  }

  @Override
  public void sendSnapshot(Message message, InputStream file) {
    transport.sendSnapshot(message, file);
  }

  @Override
  public void close() {
    transport.close();
  }
}
