package io.rutile.pd.member;

import io.rutile.base.text.Causes;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.MetaStoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The data directory of a PD member. A first start writes the identity, then the Raft log, then a
 * snapshot, so a snapshot without the other two means that they were lost. A member that started
 * anyway would forget its votes and hand out ids and timestamps a second time.
 */
public final class MemberFiles {
  private MemberFiles() {}

  /** Where the member in that directory keeps its Raft log. */
  public static Path raftLog(Path directory) {
    return directory.resolve("raft");
  }

  /**
   * Creates the directory, or checks that an existing one is complete.
   *
   * @throws MetaStoreException MEMBER if it cannot be created or has lost some of its files
   */
  public static void prepare(Path directory) {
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
    if (!Files.exists(directory.resolve(MetaStoreOptions.SNAPSHOT_FILE))) {
      return;
    }
    if (isNew(directory)) {
      throw incomplete(directory, "its identity file");
    }
    if (!SegmentRaftLog.exists(raftLog(directory))) {
      throw incomplete(directory, "its Raft log in " + raftLog(directory));
    }
  }

  /** Whether no member has founded or joined a cluster from that directory. */
  public static boolean isNew(Path directory) {
    return MemberSetup.identityFile(directory).load() == null;
  }

  private static MetaStoreException incomplete(Path directory, String missing) {
    return new MetaStoreException(
        MetaStoreException.Kind.MEMBER,
        "the PD member in "
            + directory
            + " is missing "
            + missing
            + ": mount or restore it. If it is lost, delete the member and join again with an empty directory");
  }
}
