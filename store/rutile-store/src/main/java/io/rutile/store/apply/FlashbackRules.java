package io.rutile.store.apply;

import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.store.region.Epochs;

/**
 * Which committed entries a region rejects because of its flashback state. Replicas on TiKV and on
 * any release of Rutile must decide the same.
 *
 * <p>TiKV applies an entry only if its flashback flag matches the region's state, except for the
 * two commands that change that state. Entries that TiKV proposed follow that rule here. Those that
 * Rutile proposed follow the more lenient rule of its earlier releases, so a leader proposes only
 * entries on which both rules agree: it flags admin commands during a flashback, and proposes
 * neither those nor flashback writes behind a pending change of the state.
 */
public final class FlashbackRules {
  private FlashbackRules() {}

  public static boolean changesState(AdminCmdType type) {
    return type == AdminCmdType.PrepareFlashback || type == AdminCmdType.FinishFlashback;
  }

  static boolean rejectsAdmin(boolean inFlashback, AdminCmdType type, RaftRequestHeader header) {
    // Rutile puts its term into every header, and TiKV into none of its own admin commands.
    boolean fromTikv = header.getTerm() == 0;
    return inFlashback && (fromTikv ? !changesState(type) : Epochs.isBlockedByFlashback(type));
  }

  static boolean rejectsWrite(boolean inFlashback, long flags) {
    return inFlashback ? !WriteFlags.isFlashback(flags) : WriteFlags.isFlashbackFromTikv(flags);
  }
}
