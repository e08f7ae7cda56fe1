----------------------------- MODULE RegionMerge -----------------------------
(*
How two adjacent regions merge. The code is MergeSource in rutile-store.

The problem. Each region is a separate Raft group, whose peers apply its log at their own pace. A merge
needs two logs to agree on one cutover point: the source serves its keys before it, and the target
afterwards. They must never both serve them, one must eventually serve them, and no acknowledged write
may be lost, even if stores crash, lag or are replaced during the merge.

The protocol.
  1. The source commits "prepare", which names the target and the target's epoch. Every split, merge and
     conf change increments the epoch. A peer that applies "prepare" is frozen: it accepts no writes and
     serves no reads.
  2. A frozen source peer passes the tail of its log to the target's peer on the same store. The
     target's leader commits "merge" with those entries.
  3. A store that applies "merge" first catches up its source peer, from the entries in the command if
     necessary, since the other source peers may already be gone. The target then owns the range and
     absorbs the source peer.
  4. If the target leaves the named epoch first, the merge can never succeed. Each source peer that sees
     this asks for a rollback. Once a majority has, the source commits "rollback" and resumes. One peer
     is not enough: the target may have merged, and then been removed from just that store.
  5. A majority alone is not enough either. A snapshot can take the target past the merge and a later
     split, which leaves the source's peer in place. So one peer must know that its target skipped
     nothing, or else all must agree: the first store to apply "merge" never does.

A source peer is not absorbed if the target has left its store or skipped the merge there. It destroys
itself when it learns that the merge happened.

Time, elections and leases are modeled in LeaderLease, not here: any peer with a group's whole log may
lead it. All peers are voters, and NeverStuck assumes that every store eventually runs.

Percolator.tla explains how to read a specification.
*)
EXTENDS Integers, Sequences, FiniteSets

CONSTANTS Stores, SourceMax, TargetMax, Without

VARIABLES
  source,  \* what the source's group has committed: "write", "prepare", "rollback"
  target,  \* what the target's group has committed since the epoch that PrepareMerge names:
           \* "merge", and "change" for a split or a conf change
  at,      \* store -> how much of the source's log its peer has applied
  to,      \* store -> how much of the target's log its peer has applied
  peer,    \* store -> what became of the source's peer: "here", "taken", "left"
  gone,    \* stores from which the target's peer was removed
  unsure   \* stores that cannot tell whether the target's peer skipped a merge

vars == <<source, target, at, to, peer, gone, unsure>>

Holds(rule) == rule \notin Without
Majority(S) == 2 * Cardinality(S) > Cardinality(Stores)
Has(log, entry) == \E i \in 1..Len(log) : log[i] = entry
Place(log, entry) == CHOOSE i \in 1..Len(log) : log[i] = entry
Here == {s \in Stores : peer[s] = "here"}

Init ==
  /\ source = <<>> /\ target = <<>>
  /\ at = [s \in Stores |-> 0] /\ to = [s \in Stores |-> 0]
  /\ peer = [s \in Stores |-> "here"]
  /\ gone = {} /\ unsure = {}

-------------------------------------------------------------------------------
(* The source *)

Prepared == Len(source) > 0 /\ source[Len(source)] = "prepare"
Merged == Has(target, "merge")

(* A peer that has applied PrepareMerge and nothing after it is frozen. *)
StandsStill(s) == peer[s] = "here" /\ at[s] > 0 /\ source[at[s]] = "prepare"

Write ==
  /\ ~Prepared /\ Majority(Here)
  /\ source' = Append(source, "write")
  /\ UNCHANGED <<target, at, to, peer, gone, unsure>>

MayPrepare == ~Has(source, "prepare") /\ \E s \in Here \ gone : to[s] = 0

Prepare ==
  /\ MayPrepare /\ Majority(Here)
  /\ source' = Append(source, "prepare")
  /\ UNCHANGED <<target, at, to, peer, gone, unsure>>

(* Entries arrive through Raft while a majority of peers exists, and otherwise with the merge command.
   *)
ApplySource(s) ==
  /\ peer[s] = "here" /\ at[s] < Len(source)
  /\ (Majority(Here) \/ (Merged /\ s \notin gone /\ Holds("a merge brings the end of the log"))) = TRUE
  /\ at' = [at EXCEPT ![s] = @ + 1]
  /\ UNCHANGED <<source, target, to, peer, gone, unsure>>

(* The peer sees that the target has left the epoch without absorbing it. *)
GivesUp(s) == StandsStill(s) /\ (s \in gone \/ to[s] > 0)

(* The target's peer left the named epoch by its log, if only by applying its own removal. *)
ProvesFailure(s) == s \notin unsure /\ (to[s] > 0 \/ target[1] = "change")

Certain(S) ==
  Holds("a rollback needs proof or unanimity") => (S = Stores \/ \E s \in S : ProvesFailure(s))

MayRollBack ==
  /\ Prepared
  /\ LET all == {s \in Stores : GivesUp(s)} IN
     IF Holds("a majority gives a merge up") THEN Majority(all) /\ Certain(all) ELSE all # {}

RollBack ==
  /\ MayRollBack /\ Majority(Here)
  /\ source' = Append(source, "rollback")
  /\ UNCHANGED <<target, at, to, peer, gone, unsure>>

-------------------------------------------------------------------------------
(* The target *)

MayMerge ==
  /\ ~Merged
  /\ target = <<>> \/ ~Holds("a merge counts at the named epoch only")
  /\ \E s \in Stores \ gone : StandsStill(s)

Merge ==
  /\ MayMerge = TRUE
  /\ target' = Append(target, "merge")
  /\ UNCHANGED <<source, at, to, peer, gone, unsure>>

Change ==
  /\ target' = Append(target, "change")
  /\ UNCHANGED <<source, at, to, peer, gone, unsure>>

(* The target's peer applies its log up to n, or gets a snapshot at n. *)
Reach(s, n, whole) ==
  /\ s \notin gone
  /\ to[s] < n /\ n <= Len(target)
  /\ to' = [to EXCEPT ![s] = n]
  /\ IF peer[s] = "here" /\ Merged /\ to[s] < Place(target, "merge") /\ Place(target, "merge") <= n
     THEN /\ peer' = [peer EXCEPT ![s] = "taken"]
          /\ at' = [at EXCEPT ![s] = IF whole THEN Len(source) ELSE @]
     ELSE UNCHANGED <<peer, at>>
  /\ UNCHANGED <<source, target, gone>>

ApplyTarget(s) ==
  /\ to[s] < Len(target)
  /\ (target[to[s] + 1] = "merge" /\ peer[s] = "here" /\ Holds("the source completes its log first"))
       => StandsStill(s)
  /\ Reach(s, to[s] + 1, FALSE)
  /\ UNCHANGED unsure

Snapshot(s) == Len(target) > to[s] + 1 /\ Reach(s, Len(target), TRUE) /\ UNCHANGED unsure

(* A snapshot at n follows a split and does not overlap the source, whose peer therefore stays. *)
Skip(s, n) ==
  /\ s \notin gone /\ to[s] < n /\ target[n] = "change"
  /\ to' = [to EXCEPT ![s] = n]
  /\ unsure' = IF peer[s] = "here" THEN unsure \cup {s} ELSE unsure
  /\ UNCHANGED <<source, target, at, peer, gone>>

Remove(s) ==
  /\ Has(target, "change") /\ s \notin gone
  /\ gone' = gone \cup {s}
  /\ UNCHANGED <<source, target, at, to, peer, unsure>>

(* A peer whose target was removed here, or skipped the merge, will never be absorbed. *)
Leave(s) ==
  /\ peer[s] = "here" /\ Merged
  /\ s \in gone \/ to[s] > Place(target, "merge")
  /\ peer' = [peer EXCEPT ![s] = "left"]
  /\ UNCHANGED <<source, target, at, to, gone, unsure>>

-------------------------------------------------------------------------------
Next ==
  \/ Len(source) < SourceMax /\ Write
  \/ Prepare \/ RollBack \/ Merge
  \/ Len(target) < TargetMax /\ Change
  \/ \E s \in Stores :
       \/ ApplySource(s) \/ ApplyTarget(s) \/ Snapshot(s) \/ Leave(s)
       \/ \E sender \in Stores : Skip(s, to[sender])
       \/ Majority(Stores \ (gone \cup {s})) /\ Remove(s)

Fairness ==
  /\ WF_vars(RollBack) /\ WF_vars(Merge)
  /\ \A s \in Stores : WF_vars(ApplySource(s)) /\ WF_vars(ApplyTarget(s)) /\ WF_vars(Leave(s))

Spec == Init /\ [][Next]_vars /\ Fairness

(* Properties *)

NoOverlap == Merged => Prepared

NothingLost ==
  \A s \in Stores : peer[s] = "taken" => at[s] = Len(source)

NeverStuck == Prepared ~> (~Prepared \/ Here = {})
===============================================================================
