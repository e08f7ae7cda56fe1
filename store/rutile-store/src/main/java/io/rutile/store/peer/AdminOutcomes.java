package io.rutile.store.peer;

import io.rutile.store.apply.AdminOutcome;

/**
 * Carries what an applied admin command changed over to the part of the peer that it concerns. The
 * apply worker has stored the change before. Owned by: store loop.
 */
record AdminOutcomes(
    Replica replica,
    LogGc logGc,
    Consistency consistency,
    LeaderOffers offers,
    Membership membership,
    Splits splits,
    PeerMerge merge,
    MergeTarget mergeTarget) {

  /** Returns whether the peer's view has to be published to readers again. */
  boolean onApplied(AdminOutcome outcome) {
    switch (outcome) {
      case AdminOutcome.Refused refused -> {
        return refused.error() != null;
      }
      case AdminOutcome.HashAsked _ -> {
        return false;
      }
      case AdminOutcome.LogCompacted compacted -> {
        logGc.onCut(compacted.truncatedIndex(), compacted.truncatedTerm());
        return false;
      }
      case AdminOutcome.HashTold told -> {
        consistency.onTold(told);
        return false;
      }
      case AdminOutcome.LeadershipOffered offered -> {
        offers.onLocksApplied(offered);
        return false;
      }
      case AdminOutcome.PeersChanged changed -> membership.onApplied(changed);
      case AdminOutcome.Split split -> splits.onApplied(split);
      case AdminOutcome.MergePrepared prepared -> merge.onPrepared(prepared);
      case AdminOutcome.MergeRolledBack rolledBack -> merge.onRolledBack(rolledBack);
      case AdminOutcome.Merged merged -> mergeTarget.onApplied(merged);
      case AdminOutcome.FlashbackChanged flashback -> replica.changeImage(flashback.image());
    }
    return true;
  }
}
