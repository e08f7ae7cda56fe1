package io.rutile.pd.member;

import com.google.protobuf.MessageLite;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.file.Directories;
import io.rutile.meta.MessageFile;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.peer.JoinClient;
import io.rutile.meta.peer.MemberCalls;
import io.rutile.proto.etcdserverpb.Member;
import io.rutile.proto.etcdserverpb.MemberListResponse;
import io.rutile.proto.pdmetapb.MemberIdentity;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import io.rutile.rpc.channel.ChannelOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a member whose files are corrupt with a new one that has the same name and URLs.
 *
 * <ol>
 *   <li>The member asks the others to remove it. It does not vote on the removal, so the commit
 *       proves that the others have a majority and every entry, and makes its lost votes
 *       irrelevant. Until then its files are untouched. It persists the request first ({@code
 *       pendingRemoval}), so that after a crash it can distinguish this removal from a removal by
 *       an administrator, which is final.
 *   <li>Its member ID becomes {@link #RETIRED}, so that after a crash it resumes here instead of
 *       creating a cluster. The old files move to the {@code corrupt} directory, replacing any
 *       earlier ones.
 *   <li>It joins under a new ID, as a learner that is promoted once it has caught up.
 * </ol>
 *
 * <p>See {@code specs/Rebuild.tla}. Used once, by the thread that starts the member. It blocks
 * while the others have no majority.
 */
public final class MemberRebuild {
  /** The member ID in the identity file between the removal and the join. */
  static final long RETIRED = 0;

  private static final Logger LOG = LoggerFactory.getLogger(MemberRebuild.class);
  private static final String REMOVING_FILE = "removing";
  private static final Duration RETRY = Duration.ofMillis(300);
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(30);

  /** With fewer members, the others cannot form a majority. */
  private static final int MIN_MEMBERS = 3;

  /**
   * The member's configuration.
   *
   * @param seeds URLs of other members, in case the files list none
   */
  public record MemberConfig(Path directory, String name, String peerUrl, List<String> seeds) {}

  private final MemberConfig self;
  private final CorruptionException corruption;
  private final ChannelOptions options;
  private final Clock clock;
  private final MessageFile<MemberIdentity> identityFile;
  private final MessageFile<MemberIdentity> removingFile;

  /** The stored identity, or null if it cannot be read. */
  private final @Nullable MemberIdentity identity;

  /** The members listed in the files. */
  private final List<MemberRecord> knownMembers;

  /** The identity whose removal was requested, kept because the response may be lost. */
  private @Nullable MemberIdentity pendingRemoval;

  public MemberRebuild(
      MemberConfig self, CorruptionException corruption, ChannelOptions options, Clock clock) {
    this.self = self;
    this.corruption = corruption;
    this.options = options;
    this.clock = clock;
    this.identityFile = MemberSetup.identityFile(self.directory());
    this.identity = tryLoad(identityFile).orElse(null);
    this.removingFile =
        new MessageFile<>(
            self.directory().resolve(REMOVING_FILE),
            MessageFile.IDENTITY_MAGIC,
            MemberIdentity.parser());
    this.pendingRemoval = tryLoad(removingFile).orElse(null);
    var snapshot = MemberFiles.snapshotFile(self.directory());
    this.knownMembers =
        identity != null && identity.getContactsCount() > 0
            ? identity.getContactsList()
            : tryLoad(snapshot).map(MetaSnapshot::getMembersList).orElse(List.of());
  }

  private static <M extends MessageLite> Optional<M> tryLoad(MessageFile<M> file) {
    try {
      return Optional.ofNullable(file.load());
    } catch (CorruptionException e) {
      return Optional.empty();
    }
  }

  /** Deletes the record of an interrupted rebuild, once the member has started. */
  public static void onStarted(Path directory) {
    try {
      Files.deleteIfExists(directory.resolve(REMOVING_FILE));
    } catch (IOException e) {
      LOG.warn("failed to delete the record of a PD member's rebuild", e);
    }
  }

  /**
   * Prepares the directory for the new member to start from.
   *
   * @throws MetaStoreException MEMBER if a rebuild is impossible or unsafe
   */
  public void run() {
    LOG.error(
        "PD member failed to start because its data is corrupt; trying to rebuild it", corruption);
    Path quarantineDir = self.directory().resolve("corrupt");
    try {
      MemberIdentity retired = identity;
      if (retired == null || retired.getMemberId() != RETIRED) {
        retired = awaitRemoval().toBuilder().setMemberId(RETIRED).build();
        retire(retired, quarantineDir);
      }
      moveToQuarantine(quarantineDir);
      List<String> others = otherUrls(retired.getContactsList()).toList();
      MemberIdentity joined =
          JoinClient.join(clock, options, others, self.name(), List.of(self.peerUrl()));
      identityFile.save(joined);
      LOG.atWarn()
          .addKeyValue("member_id", Long.toUnsignedString(joined.getMemberId()))
          .addKeyValue("old_files", quarantineDir)
          .log("rebuilding the PD member from the others under a new ID");
    } catch (IOException e) {
      throw new UncheckedIOException("failed to move corrupt files to " + quarantineDir, e);
    }
  }

  private Stream<String> otherUrls(List<MemberRecord> members) {
    return members.stream()
        .filter(member -> !member.getName().equals(self.name()))
        .flatMap(member -> member.getPeerUrlsList().stream());
  }

  private MemberIdentity awaitRemoval() {
    List<String> urls =
        Stream.concat(otherUrls(knownMembers), self.seeds().stream())
            .filter(url -> !url.equals(self.peerUrl()))
            .distinct()
            .toList();
    if (urls.isEmpty() || (!knownMembers.isEmpty() && knownMembers.size() < MIN_MEMBERS)) {
      throw cannotRebuild("the cluster has no majority without it");
    }
    try (MemberCalls calls = new MemberCalls(options)) {
      long nextLogNanos = clock.monotonicNanos();
      do {
        List<String> failures = new ArrayList<>();
        for (String url : urls) {
          try {
            return remove(calls, url);
          } catch (IOException e) {
            failures.add(url + ": " + e.getMessage());
          }
        }
        if (clock.monotonicNanos() - nextLogNanos >= 0) {
          nextLogNanos = clock.monotonicNanos() + LOG_INTERVAL.toNanos();
          LOG.atWarn()
              .addKeyValue("errors", failures)
              .log("waiting for a majority of the other PD members to remove this one");
        }
      } while (clock.awaitMonotonic(clock.monotonicNanos() + RETRY.toNanos()));
    }
    throw cannotRebuild("it was interrupted");
  }

  private MemberIdentity remove(MemberCalls calls, String url) throws IOException {
    MemberListResponse list = calls.list(url);
    long groupId = list.getHeader().getClusterId();
    if (identity != null && identity.getGroupId() != groupId) {
      throw cannotRebuild(url + " belongs to another cluster");
    }
    Member listed = list.getMembersList().stream().filter(this::isSelf).findFirst().orElse(null);
    if (listed == null) {
      if (pendingRemoval == null || !isRemoved(pendingRemoval, list)) {
        throw cannotRebuild("the cluster at " + url + " has no such member");
      }
      return pendingRemoval;
    }
    if (listed.getPeerURLsList().stream()
        .anyMatch(peerUrl -> isRunningAt(calls, peerUrl, listed))) {
      throw cannotRebuild("another process is running as " + self.name());
    }
    MemberIdentity requested = JoinClient.identity(groupId, listed, list.getMembersList());
    if (!requested.equals(pendingRemoval)) {
      removingFile.save(requested);
      pendingRemoval = requested;
    }
    calls.remove(url, listed.getID());
    return requested;
  }

  /** Whether the request was for this member of this cluster, and has been committed. */
  private boolean isRemoved(MemberIdentity requested, MemberListResponse list) {
    long id = requested.getMemberId();
    return requested.getGroupId() == list.getHeader().getClusterId()
        && (identity == null || identity.getMemberId() == id)
        && list.getMembersList().stream().noneMatch(member -> member.getID() == id);
  }

  private boolean isSelf(Member member) {
    return identity != null
        ? member.getID() == identity.getMemberId()
        : member.getName().equals(self.name()) && member.getPeerURLsList().contains(self.peerUrl());
  }

  private static boolean isRunningAt(MemberCalls calls, String url, Member member) {
    return calls
        .probe(url)
        .filter(list -> list.getHeader().getMemberId() == member.getID())
        .isPresent();
  }

  private void retire(MemberIdentity retired, Path quarantineDir) throws IOException {
    if (Directories.mayExist(quarantineDir)) {
      Directories.delete(quarantineDir);
    }
    Files.createDirectories(quarantineDir);
    Path old = self.directory().resolve(MemberSetup.IDENTITY_FILE);
    if (Directories.mayExist(old)) {
      Files.copy(old, quarantineDir.resolve(MemberSetup.IDENTITY_FILE));
    }
    identityFile.save(retired);
  }

  private void moveToQuarantine(Path quarantineDir) throws IOException {
    Files.createDirectories(quarantineDir);
    for (Path file :
        List.of(MemberFiles.snapshot(self.directory()), MemberFiles.raftLog(self.directory()))) {
      if (Directories.mayExist(file)) {
        Files.move(file, quarantineDir.resolve(file.getFileName()));
      }
    }
    Directories.force(quarantineDir);
    Directories.force(self.directory());
  }

  private MetaStoreException cannotRebuild(String reason) {
    return new MetaStoreException(
        MetaStoreException.Kind.MEMBER,
        corruption.getMessage()
            + "; the member was not rebuilt from the others because "
            + reason
            + ". Restore its files, or start with an empty directory and --join, or --rebuild-from if"
            + " no member is left");
  }
}
