package io.rutile.store.testing;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.text.Texts;
import io.rutile.engine.api.RaftLog;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.raftserverpb.RaftLocalState;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Checks that a peer cannot restart with a configuration that is two conf changes behind its own
 * log, because that quorum might not overlap the current one. An actual split brain would also
 * require a matching network partition.
 */
final class LoggedConfChanges {
  private LoggedConfChanges() {}

  static void requireAtMostOneUncommitted(RaftLog log) {
    List<Long> regions = new ArrayList<>();
    log.forEachGroup(regions::add);
    for (long region : regions) {
      List<Long> changes = uncommitted(log, region);
      if (changes.size() > 1) {
        throw new IllegalStateException(
            Texts.format(
                "region %d logged the conf changes at %s without a commit index", region, changes));
      }
    }
  }

  private static List<Long> uncommitted(RaftLog log, long region) {
    try {
      byte[] state = log.state(region);
      long commit = state == null ? 0 : RaftLocalState.parseFrom(state).getHardState().getCommit();
      List<Long> changes = new ArrayList<>();
      long first = Math.max(commit + 1, log.firstIndex(region));
      for (long index = first; index <= log.lastIndex(region); index++) {
        Entry entry = Entry.parseFrom(Objects.requireNonNull(log.entry(region, index)));
        if (entry.getEntryType() != EntryType.EntryNormal) {
          changes.add(index);
        }
      }
      return changes;
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("failed to decode the log of region " + region, e);
    }
  }
}
