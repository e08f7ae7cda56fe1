package io.rutile.pd.member;

import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.file.Directories;
import io.rutile.base.text.Causes;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.meta.MessageFile;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.MetaStoreOptions;
import io.rutile.proto.pdmetapb.MemberIdentity;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The data directory of a PD member. A first start writes the identity, then the Raft log, then a
 * snapshot, so a snapshot without the other two means that they were lost. A member that started
 * anyway would forget its votes and allocate duplicate IDs and timestamps.
 */
public final class MemberFiles {
  private MemberFiles() {}

  public static Path raftLog(Path directory) {
    return directory.resolve("raft");
  }

  /** The directory of a member's files within PD's data directory. */
  public static Path memberDirectory(Path dataDirectory) {
    return dataDirectory.resolve("pd");
  }

  /**
   * Creates the directory if needed.
   *
   * @throws MetaStoreException MEMBER if it cannot be created or written
   */
  public static void create(Path directory) {
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw new MetaStoreException(
          MetaStoreException.Kind.MEMBER,
          "failed to create the data directory "
              + directory
              + ": "
              + Causes.describe(e, directory));
    }
    if (!Files.isWritable(directory)) {
      throw new MetaStoreException(
          MetaStoreException.Kind.MEMBER,
          "the data directory " + directory + " is not writable: check its owner and its mount");
    }
  }

  /**
   * @throws CorruptionException if some of the files are lost, or the identity is corrupt
   * @throws MetaStoreException MEMBER if the whole Raft log is missing, for example because its
   *     volume is not mounted
   */
  public static void requireComplete(Path directory) {
    MemberIdentity identity = MemberSetup.identityFile(directory).load();
    boolean hasSnapshot = Directories.mayExist(snapshot(directory));
    boolean hasLog = SegmentRaftLog.exists(raftLog(directory));
    if (identity == null) {
      if (hasSnapshot || hasLog) {
        throw incomplete(directory, "its identity file");
      }
    } else if (identity.getMemberId() == MemberRebuild.RETIRED) {
      throw incomplete(directory, "its data, since a rebuild was interrupted");
    } else if (hasSnapshot && !hasLog) {
      throw new MetaStoreException(
          MetaStoreException.Kind.MEMBER,
          "the PD member in "
              + directory
              + " is missing its Raft log in "
              + raftLog(directory)
              + ": mount or restore it. If it is lost, delete the member and start it with an empty"
              + " directory and --join");
    } else if (!hasSnapshot && KnownMembers.hasParticipated(identity)) {
      throw incomplete(directory, "its snapshot");
    }
  }

  /**
   * Whether a failed start is due to a file that is missing or fails its checksum. Files that are
   * intact but inconsistent may come from a bug or from mixing old and new files, and are left to
   * the administrator.
   */
  public static boolean areCorrupt(Path directory, CorruptionException failure) {
    try {
      requireComplete(directory);
      snapshotFile(directory).load();
      return failure.code().equals(ErrorCodes.ENGINE_DATA_LOSS);
    } catch (CorruptionException e) {
      return true;
    }
  }

  static MessageFile<MetaSnapshot> snapshotFile(Path directory) {
    return new MessageFile<>(
        snapshot(directory), MessageFile.SNAPSHOT_MAGIC, MetaSnapshot.parser());
  }

  static Path snapshot(Path directory) {
    return directory.resolve(MetaStoreOptions.SNAPSHOT_FILE);
  }

  /** Whether no member has created or joined a cluster from this directory. */
  public static boolean isNew(Path directory) {
    return MemberSetup.identityFile(directory).load() == null;
  }

  private static CorruptionException incomplete(Path directory, String missing) {
    return new CorruptionException(
        "PD:etcd:ErrMemberIncomplete", "the PD member in " + directory + " is missing " + missing);
  }
}
