------------------------------- MODULE LockTable -------------------------------
(*
In-memory pessimistic locks, on one key. Percolator.tla shows that transactions stay correct when a
pessimistic lock is lost at any time (its step Lose). This specification shows that keeping locks in
the leader's memory does nothing worse than that, and that a planned change loses none.

A leader keeps a lock in its table unless the table is closed. Prewrite trusts its own lock wherever it
finds it; without one it succeeds only if the key has not changed since the transaction locked it.
A "term" here ends with any event after which another leader may write the key: an election, a leader
transfer, a split or a merge. Before a planned one the leader closes its table and replicates the locks
in it. Commands hold the key's latch from their read until their write is applied.

Percolator.tla explains how to read a specification.
*)
EXTENDS Integers

CONSTANTS Txns, Stores, TermsMax, Without

VARIABLES
  leader, term,
  table,    \* store -> the lock in its memory, and the term of that table
  state,    \* of the leader's table: "open", "closed" or "handed over"
  stored,   \* the lock in the lock CF
  log,      \* the lock CF writes that are proposed and not applied, in order
  version,  \* how many transactions have committed
  txns,     \* txn -> its phase, and the version that it locked
  lost      \* whether a planned change has lost a lock

vars == <<leader, term, table, state, stored, log, version, txns, lost>>

Holds(rule) == rule \notin Without
Free == [kind |-> "none"]
Lock(t, kind) == [kind |-> kind, txn |-> t]

Init ==
  /\ leader = CHOOSE s \in Stores : TRUE
  /\ term = 1
  /\ table = [s \in Stores |-> [lock |-> Free, term |-> 0]]
  /\ state = "open" /\ stored = Free /\ log = <<>> /\ version = 0 /\ lost = FALSE
  /\ txns = [t \in Txns |-> [phase |-> "new", read |-> 0]]

InMemory ==
  IF table[leader].term = term \/ ~Holds("a table ends with its term") THEN table[leader].lock ELSE Free
Visible == IF InMemory # Free THEN InMemory ELSE stored
Keep(lock) == table' = [table EXCEPT ![leader] = [lock |-> lock, term |-> term]]
Unlatched == log = <<>>

Acquire(t) ==
  /\ txns[t].phase = "new" /\ Unlatched /\ Visible = Free
  /\ txns' = [txns EXCEPT ![t] = [phase |-> "locked", read |-> version]]
  /\ IF state # "open" /\ Holds("a closed table takes no locks")
     THEN stored' = Lock(t, "pessimistic") /\ UNCHANGED table
     ELSE Keep(Lock(t, "pessimistic")) /\ UNCHANGED stored
  /\ UNCHANGED <<leader, term, state, log, version, lost>>

Prewrite(t) ==
  /\ txns[t].phase = "locked" /\ Unlatched
  /\ Visible = Lock(t, "pessimistic") \/ (Visible = Free /\ version = txns[t].read)
  /\ log' = <<Lock(t, "prewrite")>>
  /\ UNCHANGED <<leader, term, table, state, stored, version, txns, lost>>

Close ==
  /\ state = "open" /\ state' = "closed"
  /\ UNCHANGED <<leader, term, table, stored, log, version, txns, lost>>

Replicate ==
  /\ state = "closed" /\ InMemory # Free
  /\ Unlatched \/ (~Holds("the hand-over takes latches") /\ DOMAIN log = {1})
  /\ log' = IF Unlatched THEN <<InMemory>> ELSE <<log[1], InMemory>>
  /\ UNCHANGED <<leader, term, table, state, stored, version, txns, lost>>

Apply ==
  /\ ~Unlatched
  /\ stored' = log[1]
  /\ log' = IF DOMAIN log = {1} THEN <<>> ELSE <<log[2]>>
  /\ Keep(Free)
  /\ txns' = IF log[1].kind = "prewrite" THEN [txns EXCEPT ![log[1].txn].phase = "prewritten"] ELSE txns
  /\ UNCHANGED <<leader, term, state, version, lost>>

Commit(t) ==
  /\ Unlatched /\ stored = Lock(t, "prewrite")
  /\ stored' = Free /\ version' = version + 1
  /\ txns' = [txns EXCEPT ![t].phase = "committed"]
  /\ UNCHANGED <<leader, term, table, state, log, lost>>

(* The leader has seen its closed table empty. The change itself comes some time later. *)
HandedOver ==
  /\ state = "closed" /\ InMemory = Free /\ Unlatched
  /\ state' = "handed over"
  /\ UNCHANGED <<leader, term, table, stored, log, version, txns, lost>>

NewTerm(s, planned) ==
  /\ term < TermsMax
  /\ leader' = s /\ term' = term + 1 /\ state' = "open" /\ log' = <<>>
  /\ lost' = (lost \/ (planned /\ InMemory # Free))
  /\ UNCHANGED <<table, stored, version, txns>>

Next ==
  \/ \E t \in Txns : Acquire(t) \/ Prewrite(t) \/ Commit(t)
  \/ Close \/ Replicate \/ Apply \/ HandedOver
  \/ \E s \in Stores : NewTerm(s, FALSE) \/ (state = "handed over" /\ NewTerm(s, TRUE))

Spec == Init /\ [][Next]_vars

-------------------------------------------------------------------------------
(* Properties *)

NoLostUpdate == \A t \in Txns : txns[t].phase = "prewritten" => txns[t].read = version

PrewritesStay == \A t \in Txns : txns[t].phase = "prewritten" => stored = Lock(t, "prewrite")

PlannedChangesLoseNothing == ~lost
===============================================================================
