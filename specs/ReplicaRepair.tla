----------------------------- MODULE ReplicaRepair -----------------------------
(*
Replacing replicas of one region, for repair, balancing or scale-in. PD orders one conf change at a
time, from a view that may be out of date. The leader then appends an empty entry, and proposes the
change once enough peers have acknowledged that entry. A store can crash or find corruption at any step.

Raft is abstracted: there is a leader while a quorum is up, and a committed change reaches the members
that are up. The others keep an old configuration, possibly one from before their removal. A peer ID is
used once, and a store holds one peer. A corrupt replica still votes, and no two have lost the same key.

Without a spare store, a repair passes through two voters, and a crash then stops the region until that
store returns. So KeepsQuorum covers only the crashes that precede an order.

Percolator.tla explains how to read a specification.
*)
EXTENDS Integers, FiniteSets

CONSTANTS StoreCounts, FaultsMax, Without

VARIABLES
  stores,   \* how many there are
  conf,     \* the committed configuration; it is joint if old # new
  known,    \* peer -> the last configuration in its log
  disk,     \* peer -> "none", "intact", "corrupt" or "tombstone"
  up, faults,
  view,     \* the peers that PD believes to be up, and to be corrupt
  order     \* the change that the leader is working on

vars == <<stores, conf, known, disk, up, faults, view, order>>

Holds(rule) == rule \notin Without
Founders == 1..3
Newcomer == 4
Peers == Founders \cup {Newcomer}
Idle == [phase |-> "idle"]

Voters(c) == c.old \cup c.new
Majority(S, of) == 2 * Cardinality(S \cap of) > Cardinality(of)
Quorum(S, c) == Majority(S, c.old) /\ Majority(S, c.new)
Having(states) == {p \in Peers : disk[p] \in states}
Replicas == Having({"intact", "corrupt"})
Running == up \cap Replicas
Truth == [up |-> Running, corrupt |-> Having({"corrupt"})]

Init ==
  /\ stores \in StoreCounts
  /\ conf = [version |-> 0, old |-> Founders, new |-> Founders, members |-> Founders]
  /\ known = [p \in Peers |-> conf]
  /\ disk = [p \in Peers |-> IF p \in Founders THEN "intact" ELSE "none"]
  /\ up = Peers /\ faults = 0 /\ view = Truth /\ order = Idle

(* Faults *)

Crash(p) ==
  /\ p \in Running /\ faults < FaultsMax
  /\ up' = up \ {p} /\ faults' = faults + 1
  /\ order' = IF order = Idle THEN Idle ELSE [order EXCEPT !.crashSince = TRUE]
  /\ UNCHANGED <<stores, conf, known, disk, view>>

Restart(p) == up' = up \cup {p} /\ UNCHANGED <<stores, conf, known, disk, faults, view, order>>

Corrupt(p) ==
  /\ disk[p] = "intact" /\ faults < FaultsMax
  /\ disk' = [disk EXCEPT ![p] = "corrupt"] /\ faults' = faults + 1
  /\ UNCHANGED <<stores, conf, known, up, view, order>>

(* PD *)

Heartbeats == view' = Truth /\ UNCHANGED <<stores, conf, known, disk, up, faults, order>>

Order(old, new, members) ==
  /\ order = Idle /\ Quorum(Running, conf)
  /\ order' = [phase |-> "probing", crashSince |-> FALSE,
               to |-> [version |-> conf.version + 1, old |-> old, new |-> new, members |-> members]]
  /\ UNCHANGED <<stores, conf, known, disk, up, faults, view>>

Settled == conf.old = conf.new
Sound == view.up \ view.corrupt
Promotable == Settled /\ Newcomer \in (conf.members \ conf.new) \cap Sound

AddLearner ==
  /\ Settled /\ Newcomer \notin conf.members /\ disk[Newcomer] = "none"
  /\ Cardinality(Replicas) < stores
  /\ Order(conf.new, conf.new, conf.members \cup {Newcomer})

Promote ==
  /\ Promotable /\ Cardinality(conf.new) < 3
  /\ Order(conf.new \cup {Newcomer}, conf.new \cup {Newcomer}, conf.members)

EnterJoint(p) ==
  /\ Promotable /\ p \in conf.new
  /\ Order(conf.new, (conf.new \ {p}) \cup {Newcomer}, conf.members)

LeaveJoint == ~Settled /\ Order(conf.new, conf.new, conf.members)

RepairInPlace(p) ==
  /\ Settled /\ p \in conf.new \cap view.corrupt /\ Majority(Sound, conf.new)
  /\ Holds("a spare store gets the new peer first") => stores = 3
  /\ Order(conf.new \ {p}, conf.new \ {p},
           IF Holds("a voter is demoted before it is removed") THEN conf.members ELSE conf.members \ {p})

RemoveLearner(p) ==
  /\ Settled /\ p \in (conf.members \ conf.new) \cap Founders
  /\ Holds("a removal leaves an intact majority") => Majority(Peers \ view.corrupt, conf.new)
  /\ Order(conf.new, conf.new, conf.members \ {p})

(* The leader *)

\* A crash after an acknowledgment has the same effect as one after the proposal.
Acknowledged == IF Holds("only replies after the order count") THEN Running ELSE Running \cup view.up

Propose ==
  /\ order.phase = "probing"
  /\ Holds("the leader waits for the new quorum") => Quorum(Acknowledged, order.to)
  /\ Holds("the leader waits for each new voter") => order.to.new \ conf.new \subseteq Acknowledged
  /\ order' = [order EXCEPT !.phase = "proposed"]
  /\ UNCHANGED <<stores, conf, known, disk, up, faults, view>>

Commit ==
  /\ order.phase = "proposed" /\ Quorum(Running, conf)
  /\ conf' = order.to /\ order' = Idle
  /\ known' = [p \in Peers |-> IF p \in Running \cap conf.members THEN order.to ELSE known[p]]
  /\ UNCHANGED <<stores, disk, up, faults, view>>

\* A timeout or a new leader.
Abandon == order' = Idle /\ UNCHANGED <<stores, conf, known, disk, up, faults, view>>

(* The other peers *)

Snapshot(p) ==
  /\ p \in conf.members /\ disk[p] = "none"
  /\ Quorum(Running, conf) /\ up \cap Voters(conf) \cap Having({"intact"}) # {}
  /\ disk' = [disk EXCEPT ![p] = "intact"] /\ known' = [known EXCEPT ![p] = conf]
  /\ UNCHANGED <<stores, conf, up, faults, view, order>>

\* The peer applies its removal, or hears of it from another peer or from PD.
Discard(p) ==
  /\ p \in Running \ conf.members
  /\ disk' = [disk EXCEPT ![p] = IF Holds("a removed peer leaves a tombstone") THEN "tombstone" ELSE "none"]
  /\ UNCHANGED <<stores, conf, known, up, faults, view, order>>

Next ==
  \/ Heartbeats \/ AddLearner \/ Promote \/ LeaveJoint \/ Propose \/ Commit \/ Abandon
  \/ \E p \in Peers : \/ Crash(p) \/ Restart(p) \/ Corrupt(p) \/ Snapshot(p) \/ Discard(p)
                      \/ EnterJoint(p) \/ RepairInPlace(p) \/ RemoveLearner(p)

Spec == Init /\ [][Next]_vars

(* Properties *)

Undisturbed == conf' # conf /\ ~order.crashSince
KeepsQuorum == [][Undisturbed => Quorum(Running, conf')]_vars
PromotesNoDeadPeer == [][Undisturbed => conf'.new \ conf.new \subseteq Running]_vars

SpareKeepsThreeVoters == stores > 3 => Cardinality(conf.new) >= 3

\* A replica is discarded only after a quorum has stored a configuration in which it has no vote.
DiscardedIsNotNeeded ==
  \A p \in Having({"tombstone"}) : Quorum({q \in Replicas : p \notin Voters(known[q])}, conf)

\* Unless there is corruption that PD has not heard of, a removal leaves two copies of every key.
HasEveryKey(S) == S \cap Having({"intact"}) # {} \/ Cardinality(S \cap Replicas) >= 2
KeepsTwoCopies ==
  [][(order = Idle /\ order' # Idle /\ view.corrupt = Truth.corrupt /\ conf.members \ order'.to.members # {})
       => \A lost \in Peers : HasEveryKey(order'.to.members \ {lost})]_vars

\* A vote request creates a peer of which its store has no record, and that peer grants it.
Supporters(p) == Having({"none"}) \cup {q \in Replicas : known[q].version <= known[p].version}
NoStaleLeader ==
  \A p \in Replicas : p \in Voters(known[p]) /\ Quorum(Supporters(p), known[p]) => known[p] = conf
================================================================================
