------------------------------ MODULE ResolvedTs ------------------------------
(*
The resolved ts: the timestamp up to which a replica has every commit. The code is ResolvedTs in
rutile-server and RegionResolver in rutile-txn.

The problem. A follower can serve a read at ts locally, and CDC can report ts as resolved, only if no
commit at or below ts can still arrive. But a commit_ts is chosen before the commit is applied: the
client gets it from the TSO, or a store computes it, and then the entry passes through the log.

In each round, the leader does the following, in order:
  1. It gets a timestamp from the TSO. Any commit_ts that is allocated later is larger.
  2. It raises max_ts to that timestamp. Any commit_ts that is computed from now on is larger.
  3. It checks the memory locks, which cover commits that were computed earlier but whose locks are not
     yet applied. The oldest one bounds the timestamp.
  4. It confirms its leadership with a quorum. The next leader is elected after that, and gets a new
     timestamp from the TSO before it computes any commit_ts.
  5. It checks the applied locks. A transaction that got its commit_ts before step 1 has its lock there,
     since a client asks for one only after its prewrites succeed. The oldest lock bounds the timestamp.
It then announces the timestamp with its applied index. A replica may use the timestamp once it has
applied that index.

The model has one region, and each transaction has one lock. The leader may be deposed between any two
steps and continue unaware; it then sees only the locks that existed at that point.

Percolator.tla explains how to read a specification.
*)
EXTENDS Integers, FiniteSets

CONSTANTS TxnsMax, ClockMax, Without

VARIABLES
  clock,   \* the TSO's latest timestamp
  txns,    \* start_ts -> step, commit_ts if known, log index
  maxTs,   \* the leader's max_ts
  synced,  \* whether the leader has synced max_ts with the TSO since its election
  round,   \* one attempt to advance the resolved ts
  safe     \* the announced timestamp, and the log index that replicas must have applied

vars == <<clock, txns, maxTs, synced, round, safe>>

Holds(rule) == rule \notin Without
Max(a, b) == IF a > b THEN a ELSE b
Least(S) == CHOOSE m \in S : \A n \in S : m <= n

Rest == [step |-> "rest", ts |-> 0, deposed |-> FALSE, open |-> {}, place |-> 0]

Init ==
  /\ clock = 0 /\ txns = [s \in {} |-> 0]
  /\ maxTs = 0 /\ synced = TRUE
  /\ round = Rest
  /\ safe = [ts |-> 0, place |-> 0]

-------------------------------------------------------------------------------
(* Transactions *)

In(step) == {s \in DOMAIN txns : txns[s].step = step}
Open == In("locked") \cup In("drawn")
Written == Cardinality(In("committed"))

Set(s, step, ts) ==
  txns' = [txns EXCEPT ![s] = [step |-> step, ts |-> ts, place |-> 0]]

Begin(s) ==
  /\ clock' = s
  /\ txns' = [x \in DOMAIN txns \cup {s} |->
       IF x = s THEN [step |-> "begun", ts |-> 0, place |-> 0] ELSE txns[x]]
  /\ UNCHANGED <<maxTs, synced, round, safe>>

Lock(s) ==
  /\ txns[s].step = "begun" /\ Set(s, "locked", 0)
  /\ UNCHANGED <<clock, maxTs, synced, round, safe>>

Draw(s) ==
  /\ txns[s].step = "locked" /\ txns[s].ts = 0
  /\ clock' = clock + 1 /\ Set(s, "drawn", clock + 1)
  /\ UNCHANGED <<maxTs, synced, round, safe>>

(* Async and one-phase commits compute their timestamp, and are in memory before they are applied. *)
Publish(s) ==
  /\ txns[s].step = "begun"
  /\ synced \/ ~Holds("new leaders ask the oracle")
  /\ Set(s, "memory", Max(maxTs, s) + 1)
  /\ UNCHANGED <<clock, maxTs, synced, round, safe>>

ApplyLock(s) ==
  /\ txns[s].step = "memory" /\ Set(s, "locked", txns[s].ts)
  /\ UNCHANGED <<clock, maxTs, synced, round, safe>>

Commit(s, ts) ==
  /\ txns' = [txns EXCEPT ![s] = [step |-> "committed", ts |-> ts, place |-> Written + 1]]
  /\ UNCHANGED <<clock, maxTs, synced, round, safe>>

-------------------------------------------------------------------------------
(* The five steps of a round *)

DrawRound ==
  /\ round.step = "rest"
  /\ clock' = clock + 1
  /\ round' = [round EXCEPT !.step = "timestamp", !.ts = clock + 1]
  /\ UNCHANGED <<txns, maxTs, synced, safe>>

RaiseMaxTs ==
  /\ round.step = "timestamp"
  /\ maxTs' = IF Holds("max_ts is raised") /\ ~round.deposed THEN Max(maxTs, round.ts) ELSE maxTs
  /\ round' = [round EXCEPT !.step = "raised"]
  /\ UNCHANGED <<clock, txns, synced, safe>>

LookIntoMemory ==
  /\ round.step = "raised"
  /\ round' = [round EXCEPT !.step = "bounded",
       !.ts = IF Holds("locks in memory count") /\ ~round.deposed THEN Least({@} \cup In("memory"))
              ELSE @]
  /\ UNCHANGED <<clock, txns, maxTs, synced, safe>>

AskFollowers ==
  /\ round.step = "bounded"
  /\ ~round.deposed \/ ~Holds("a majority still follows")
  /\ round' = [round EXCEPT !.step = "followed"]
  /\ UNCHANGED <<clock, txns, maxTs, synced, safe>>

Announce(ts, place) ==
  /\ safe' = IF ts > safe.ts THEN [ts |-> ts, place |-> place] ELSE safe
  /\ UNCHANGED <<clock, txns, maxTs, synced>>

(* A deposed leader sees the locks that existed when it was deposed, and no later ones. *)
Resolve ==
  LET open == IF round.deposed THEN round.open ELSE Open
      place == IF round.deposed THEN round.place ELSE Written
      ts == IF Holds("open locks count") THEN Least({round.ts} \cup open) ELSE round.ts
  IN
  /\ round.step = "followed"
  /\ Announce(ts, place)
  /\ round' = Rest

(* The old leader steps down, and the new one runs the following rounds. *)
StepDown ==
  /\ round.deposed
  /\ round' = Rest
  /\ UNCHANGED <<clock, txns, maxTs, synced, safe>>

-------------------------------------------------------------------------------
(* Leaders *)

ChangeLeader ==
  /\ synced /\ synced' = FALSE
  /\ maxTs' = 0
  /\ txns' = [s \in DOMAIN txns |->
       IF txns[s].step = "memory" THEN [step |-> "begun", ts |-> 0, place |-> 0] ELSE txns[s]]
  /\ round' = IF round.deposed THEN round
              ELSE [round EXCEPT !.deposed = TRUE, !.open = Open, !.place = Written]
  /\ UNCHANGED <<clock, safe>>

Sync ==
  /\ ~synced /\ synced' = TRUE
  /\ clock' = clock + 1 /\ maxTs' = clock + 1
  /\ UNCHANGED <<txns, round, safe>>

-------------------------------------------------------------------------------
Next ==
  \/ clock < ClockMax /\ Cardinality(DOMAIN txns) < TxnsMax /\ Begin(clock + 1)
  \/ \E s \in DOMAIN txns :
       \/ Lock(s) \/ Publish(s) \/ ApplyLock(s)
       \/ clock < ClockMax /\ Draw(s)
       \/ txns[s].ts # 0 /\ txns[s].step # "committed" /\ Commit(s, txns[s].ts)
  \/ clock < ClockMax /\ (DrawRound \/ Sync)
  \/ RaiseMaxTs \/ LookIntoMemory \/ AskFollowers \/ Resolve \/ StepDown
  \/ ChangeLeader

Spec == Init /\ [][Next]_vars

(* Safety: a replica that has applied the announced index has every commit up to the timestamp. *)
NothingMissed ==
  \A s \in In("committed") : txns[s].ts <= safe.ts => txns[s].place <= safe.place
===============================================================================
