----------------------------- MODULE RangeRecovery -----------------------------
(*
Unsafe recovery by key range. One region of two keys splits, and replicas move while stores lag. Stores
are then permanently lost. A peer that is removed, or narrowed by a snapshot, leaves its rows behind as
a remnant, which its store deletes once PD has seen the key alive elsewhere. Recovery stops every peer
of a key, which leaves remnants too, and creates a new region from the best one.

Raft is abstracted: a write or conf change needs a majority that is up to date, and `seq` stands for a
log position. A store's rows are a set, so that rows left under a snapshot show. Recovery may pick any key
at any time, even one with a sound majority: that covers a stuck merge, which is not modeled itself.

Only key 1 is written, released and recovered; key 2 is there to split off and move. A remnant that PD
released before the loss is deleted in any case, so it does not count as a copy. Corruption is
not modeled.

Percolator.tla explains how to read a specification.
*)
EXTENDS Integers, FiniteSets, TLC

CONSTANTS Stores, Founders, StepsMax, Without

VARIABLES
  region,   \* key -> the committed state of its region
  copy,     \* store, key -> what the store's records say
  rows,     \* store, key -> the values on its disk
  released, \* the stores that may delete their remnant
  lost,     \* the stores that are permanently lost
  late,     \* the stores whose uninitialized peer of key 1 has a snapshot in flight
  owed,     \* the newest value that a survivor's peer had at the loss; -1 for none
  steps

vars == <<region, copy, rows, released, lost, late, owed, steps>>

Holds(rule) == rule \notin Without
Keys == {1, 2}
Up == Stores \ lost
None == [is |-> "none", version |-> 0, seq |-> 0]
Founded == 3   \* the version of a recovered region; a split gives 2

Current(k) == [is |-> "peer", version |-> region[k].version, seq |-> region[k].seq]
Range(version, k) == IF version = 1 THEN Keys ELSE {k}
IsMajority(S, k) == 2 * Cardinality(S \cap region[k].voters) > Cardinality(region[k].voters)
UpToDate(k) == {s \in Up \cap region[k].voters : copy[s][k] = Current(k)}
Quorums(k) == {Q \in SUBSET UpToDate(k) : IsMajority(Q, k)}
Holders(k) == {s \in Up \ released : copy[s][k] # None}
Max(S) == IF S = {} THEN -1 ELSE CHOOSE x \in S : \A y \in S : y <= x

Init ==
  /\ region = [k \in Keys |-> [version |-> 1, seq |-> 0, value |-> 0, voters |-> Founders]]
  /\ copy = [s \in Stores |-> [k \in Keys |-> IF s \in Founders THEN Current(k) ELSE None]]
  /\ rows = [s \in Stores |-> [k \in Keys |-> IF s \in Founders THEN {0} ELSE {}]]
  /\ lost = {} /\ released = {} /\ late = {} /\ owed = -1 /\ steps = 0

\* Commits an entry in the region of key k.
Commit(k, version, value, voters) ==
  /\ steps < StepsMax /\ steps' = steps + 1
  /\ \E Q \in Quorums(k) :
       LET range == Range(region[k].version, k)
           seq == IF version = region[k].version THEN region[k].seq + 1 ELSE 0
       IN /\ region' = [j \in Keys |-> IF j \notin range THEN region[j] ELSE
                [version |-> version, seq |-> seq, voters |-> voters,
                 value |-> IF j = k THEN value ELSE region[j].value]]
          /\ copy' = [s \in Stores |-> [j \in Keys |-> IF s \in Q /\ j \in range
                THEN [is |-> "peer", version |-> version, seq |-> seq] ELSE copy[s][j]]]
          /\ rows' = [s \in Stores |-> IF s \in Q /\ value # region[k].value
                THEN [rows[s] EXCEPT ![k] = {value}] ELSE rows[s]]
  /\ UNCHANGED <<late, released, lost, owed>>

Write == Commit(1, region[1].version, region[1].value + 1, region[1].voters)
Split == region[1].version = 1 /\ Commit(1, 2, region[1].value, region[1].voters)
Move(k) == \E from \in region[k].voters, to \in Up \ region[k].voters :
  Commit(k, region[k].version, region[k].value, (region[k].voters \ {from}) \cup {to})

\* Store s stops owning the keys `left`, and gets a snapshot of the keys `taken`.
Change(s, left, taken, keeps) ==
  /\ copy' = [copy EXCEPT ![s] = [j \in Keys |->
        IF j \in taken THEN Current(j)
        ELSE IF j \notin left THEN @[j] ELSE IF keeps THEN [@[j] EXCEPT !.is = "remnant"] ELSE None]]
  /\ rows' = [rows EXCEPT ![s] = [j \in Keys |->
        IF j \in taken THEN
          {region[j].value} \cup (IF Holds("a snapshot clears its range") THEN {} ELSE @[j])
        ELSE IF j \in left /\ ~keeps THEN {} ELSE @[j]]]
  /\ released' = IF 1 \in taken /\ Holds("a snapshot ends the remnants under it") THEN released \ {s} ELSE released
  /\ late' = IF 1 \in taken THEN late \ {s} ELSE late
  /\ UNCHANGED <<region, lost, owed, steps>>

Owned(s, k) == IF copy[s][k].is = "peer" THEN Range(copy[s][k].version, k) ELSE {}

Snapshot(s, k) ==
  /\ s \in region[k].voters /\ UpToDate(k) \ {s} # {} /\ copy[s][k] # Current(k)
  /\ Change(s, Owned(s, k), Range(region[k].version, k), Holds("a narrowed peer keeps its rows"))

Remove(s, k) ==
  /\ s \notin region[k].voters /\ copy[s][k].is = "peer"
  /\ Change(s, Owned(s, k), {}, Holds("a removed peer keeps its rows"))

\* PD has heard from a majority of the voters since the remnant was left.
Release(s, k) ==
  /\ copy[s][k].is = "remnant"
  /\ IsMajority(UpToDate(k), k) \/ ~Holds("PD releases only keys that are alive elsewhere")
  /\ released' = released \cup {s}
  /\ UNCHANGED <<late, region, copy, rows, lost, owed, steps>>

Delete(s, k) ==
  /\ s \in released /\ released' = released \ {s}
  /\ copy' = [copy EXCEPT ![s][k] = IF @.is = "remnant" THEN None ELSE @]
  /\ rows' = [rows EXCEPT ![s][k] = {}]
  /\ UNCHANGED <<late, region, lost, owed, steps>>

Lose ==
  /\ lost = {} /\ \E S \in SUBSET Stores : Cardinality(S) = 2 /\ lost' = S
  /\ owed' = Max(UNION {rows[s][1] : s \in {t \in Stores \ lost' : copy[t][1].is = "peer"}})
  /\ copy' = [s \in Stores |-> IF s \in lost' THEN [k \in Keys |-> None] ELSE copy[s]]
  /\ rows' = [s \in Stores |-> IF s \in lost' THEN [k \in Keys |-> {}] ELSE rows[s]]
  /\ released' = released \ lost'
  /\ UNCHANGED <<late, region, steps>>

Stop(s, k) ==
  /\ lost # {} /\ copy[s][k].is = "peer" /\ region[k].version < Founded
  /\ Change(s, Owned(s, k), {}, TRUE)

\* A snapshot can outlive its sender. Its contents matter only before the key is recovered.
Send(s) ==
  /\ lost # {} /\ region[1].version < Founded /\ UpToDate(1) # {}
  /\ s \in region[1].voters /\ copy[s][1] = None /\ late' = late \cup {s}
  /\ UNCHANGED <<region, copy, rows, released, lost, owed, steps>>

Arrive(s) ==
  /\ s \in late
  /\ IF region[1].version < Founded THEN Change(s, {}, Range(region[1].version, 1), TRUE)
     ELSE /\ copy' = [copy EXCEPT ![s][1].is = "peer"] /\ late' = late \ {s}
          /\ UNCHANGED <<region, rows, released, lost, owed, steps>>

StopUninitialized(s) ==
  /\ s \in late /\ late' = late \ {s}
  /\ UNCHANGED <<region, copy, rows, released, lost, owed, steps>>

IsAtLeast(a, b) ==
  IF a.version = b.version \/ ~Holds("the version counts before the log")
  THEN a.seq >= b.seq ELSE a.version > b.version

Found(s, k) ==
  /\ lost # {} /\ region[k].version < Founded /\ s \in Holders(k) /\ copy[s][k].is = "remnant"
  /\ \A t \in Holders(k) : copy[t][k].is = "remnant" \/ ~Holds("all peers stop first")
  /\ late = {} \/ ~Holds("uninitialized peers stop too")
  /\ \A t \in Holders(k) : copy[t][k].is = "remnant" => IsAtLeast(copy[s][k], copy[t][k])
  /\ region' = [region EXCEPT ![k] = [version |-> Founded, seq |-> 0, value |-> Max(rows[s][k]), voters |-> {s}]]
  /\ copy' = [copy EXCEPT ![s][k] = [is |-> "peer", version |-> Founded, seq |-> 0]]
  /\ UNCHANGED <<late, rows, released, lost, owed, steps>>

Next ==
  \/ Write \/ Split \/ Lose
  \/ \E k \in Keys : Move(k) \/ \E s \in Up : Snapshot(s, k) \/ Remove(s, k)
  \/ \E s \in Up : Release(s, 1) \/ Delete(s, 1) \/ Stop(s, 1) \/ Found(s, 1)
  \/ \E s \in Up : Send(s) \/ Arrive(s) \/ StopUninitialized(s)

Spec == Init /\ [][Next]_vars

Symmetry == Permutations(Founders)

\* Some survivor always has the newest value that one of them had at the loss.
LastCopyStays == owed <= Max(UNION {rows[s][1] : s \in Holders(1)})

\* A recovered region starts from that value, or a later one.
RecoversTheNewest == region[1].version = Founded => region[1].value >= owed

\* No peer of the old region exists beside the recovered one.
NoRevival == region[1].version = Founded =>
  \A s \in Up : copy[s][1].is = "peer" => copy[s][1].version = Founded

\* A replica that is up to date has exactly its region's rows: no remnant shows through, and
\* deleting one takes nothing away.
NoRemnantReappears == \A k \in Keys : \A s \in UpToDate(k) : rows[s][k] = {region[k].value}
=============================================================================
