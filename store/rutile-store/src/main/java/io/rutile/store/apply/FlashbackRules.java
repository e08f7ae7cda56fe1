package io.rutile.store.apply;

import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.store.region.Epochs;

/**
 * Decides which committed entries a region rejects because of its flashback state. Replicas on TiKV
 * and on any release of Rutile must reach the same decision.
 *
 * <p>TiKV applies an entry only if its flashback flag matches the region's state, except for
 * PrepareFlashback and FinishFlashback. This class applies that rule to entries that TiKV proposed.
 * Entries that Rutile proposed follow the more lenient rule of Rutile's earlier releases. A leader
 * therefore proposes only entries on which both rules agree: it sets the flag on admin commands
 * during a flashback, and while a change of the flashback state is pending it proposes no flashback
 * writes, and no other admin commands except conf changes.
 */
public final class FlashbackRules {
  private FlashbackRules() {}

  public static boolean changesState(AdminCmdType type) {
    return type == AdminCmdType.PrepareFlashback || type == AdminCmdType.FinishFlashback;
  }

  static boolean rejectsAdmin(boolean inFlashback, AdminCmdType type, RaftRequestHeader header) {
    // Rutile sets the term in every header, while TiKV never sets it in its own admin commands.
    boolean fromTikv = header.getTerm() == 0;
    return inFlashback && (fromTikv ? !changesState(type) : Epochs.isBlockedByFlashback(type));
  }

  static boolean rejectsWrite(boolean inFlashback, long flags) {
    return inFlashback ? !WriteFlags.isFlashback(flags) : WriteFlags.isFlashbackFromTikv(flags);
  }
}
