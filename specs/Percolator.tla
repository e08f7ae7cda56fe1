------------------------------ MODULE Percolator ------------------------------
(*
The commit protocol of docs/internals/transactions.md, as a checkable model.

The problem. A transaction writes several keys, in regions on different stores. Its client may crash
between any two steps. Messages may be lost, delayed or duplicated, and other transactions read and
write the same keys concurrently. Still, all of its keys must have the same outcome, and a read at a
timestamp must be repeatable forever.

The protocol. A client gets a start_ts from the TSO and locks each key (Prewrite). One key is the
primary. There are then three ways to commit:
  - 2PC: once all keys are locked, the client gets a commit_ts. The commit point is when the primary's
    lock becomes a commit record; the secondaries follow in any order.
  - Async commit: each lock has a min_commit_ts. Once all keys are locked, the transaction is implicitly
    committed at the largest of them.
  - 1PC: all keys are in one region, which writes the commit records directly.
A read at ts first raises the leader's max_ts to ts, then checks the leader's memory locks, and then
reads. A commit_ts that a store computes is above max_ts, and the memory lock is held from the time that
max_ts was read. So in either order, the reader sees the lock or the commit is above the read.

A request that is blocked by a lock may check the status of the lock's transaction and resolve it:
through the primary in 2PC, or through all keys in an async commit. A rollback leaves a record on the
deciding key, so that a late prewrite is rejected.

Messages are not variables here. A request may take effect at any later time, repeatedly, or never, so a
step requires only that the client has got far enough to send it. A crashed client takes no more steps.

One rule for the code is easy to miss: a client may abort an async commit only if it knows of a key that
will never be locked (Quit). Being blocked by another transaction's lock is not enough. The same
prewrite may still be in flight, write the last lock, and so commit what the client is rolling back.

Not modeled: values, shared locks, and the storage format. PercolatorOutcome.tla adds garbage
collection, and a client that asks afterwards whether its transaction committed.

How to read a specification. It defines the state (VARIABLES), the initial state (Init) and the possible
steps (Next). A step is a formula in which x is a variable's old value and x' its new one; /\ is "and",
\/ is "or", and [f EXCEPT ![k] = v] is the map f with k set to v. TLC, the model checker, explores every
interleaving of steps for a few participants, and checks the properties at the end of the file. A rule
that is guarded by Holds can be disabled through Without, to show why it is needed.
*)
EXTENDS Integers, FiniteSets

CONSTANTS Keys, Plans, TxnsMax, ClockMax, Leaders, Reads, Without

VARIABLES
  clock,      \* the TSO's latest timestamp
  txns,       \* start_ts -> its client's plan and progress
  lock,       \* key -> the lock that is applied there
  memory,     \* key -> the leader's memory lock, which readers see until it is applied
  commits,    \* key -> commit records
  rollbacks,  \* protected rollback records: pairs of key and start_ts
  maxTs,      \* key -> largest timestamp that was read at its leader
  synced,     \* keys whose leader has synced max_ts with the TSO since its election
  reader,     \* one read in flight
  seen        \* key -> largest timestamp at which a read was answered

vars == <<clock, txns, lock, memory, commits, rollbacks, maxTs, synced, reader, seen>>

Free == [txn |-> 0, kind |-> "none", min |-> 0, from |-> 0]
Idle == [key |-> "", ts |-> 0]
Max(S) == CHOOSE m \in S : \A n \in S : n <= m
Holds(rule) == rule \notin Without

Init ==
  /\ clock = 0
  /\ txns = [s \in {} |-> 0]
  /\ lock = [k \in Keys |-> Free]
  /\ memory = [k \in Keys |-> Free]
  /\ commits = [k \in Keys |-> {}]
  /\ rollbacks = {}
  /\ maxTs = [k \in Keys |-> 0]
  /\ synced = Keys
  /\ reader = Idle
  /\ seen = [k \in Keys |-> 0]

-------------------------------------------------------------------------------
(* The outcome of a transaction *)

Prewritten(s, k) == lock[k].txn = s /\ lock[k].kind # "pessimistic"

CommitTs(s) ==
  LET t == txns[s]
      records == {c \in commits[t.primary] : c.txn = s}
  IN  IF records # {} THEN (CHOOSE c \in records : TRUE).ts
      ELSE IF t.async /\ t.locked = t.keys THEN t.min
      ELSE 0

RolledBack(s) == \E k \in txns[s].keys : <<k, s>> \in rollbacks

-------------------------------------------------------------------------------
(* Clients *)

Begin(s, plan) ==
  /\ s \notin DOMAIN txns
  /\ txns' = [x \in DOMAIN txns \cup {s} |->
       IF x # s THEN txns[x]
       ELSE [keys |-> plan.keys, primary |-> plan.primary, kinds |-> plan.kinds,
             locked |-> {}, async |-> TRUE, min |-> 0, since |-> 0, asked |-> 0, quit |-> FALSE,
             refused |-> {}]]
  /\ UNCHANGED <<lock, memory, commits, rollbacks, maxTs, synced, reader, seen>>

Draw(ts) ==
  /\ ts > clock
  /\ clock' = ts
  /\ UNCHANGED <<txns, lock, memory, commits, rollbacks, maxTs, synced, reader, seen>>

Quit(s, refused) ==
  /\ CommitTs(s) = 0
  /\ \A k \in refused : memory[k].txn # s
  /\ "async" \notin txns[s].kinds \/ refused # {} \/ ~Holds("async commits quit when refused")
  /\ txns' = [txns EXCEPT ![s].quit = TRUE, ![s].refused = @ \cup refused]
  /\ UNCHANGED <<clock, lock, memory, commits, rollbacks, maxTs, synced, reader, seen>>

-------------------------------------------------------------------------------
(* First phase *)

MayLock(s, k) ==
  /\ k \in txns[s].keys
  /\ memory[k] = Free
  /\ k \notin txns[s].refused
  /\ <<k, s>> \notin rollbacks \/ ~Holds("rollbacks stay")
  /\ \/ lock[k].txn = s /\ lock[k].kind = "pessimistic" /\ lock[k].from <= txns[s].asked
     \/ /\ lock[k] = Free
        /\ \A c \in commits[k] : c.ts <= s \/ ~Holds("newer versions refuse")

From(s, k) == IF lock[k].txn = s THEN lock[k].from ELSE s

Lay(s, k, l) ==
  /\ lock' = [lock EXCEPT ![k] = l]
  /\ txns' = [txns EXCEPT ![s] = [@ EXCEPT
       !.locked = @ \cup {k},
       !.min = Max({@, l.min}),
       !.async = @ /\ l.kind = "async",
       !.since = IF k \notin txns[s].locked /\ txns[s].locked \cup {k} = txns[s].keys THEN clock ELSE @]]

Prewrite(s, k, min) ==
  /\ MayLock(s, k)
  /\ Lay(s, k, [txn |-> s, kind |-> "plain", min |-> min, from |-> From(s, k)])
  /\ UNCHANGED <<clock, memory, commits, rollbacks, maxTs, synced, reader, seen>>

Publish(s, k, kind, min) ==
  /\ MayLock(s, k)
  /\ k \in synced \/ ~Holds("new leaders ask the oracle")
  /\ min > s
  /\ min > maxTs[k] \/ ~Holds("commits above max_ts")
  /\ memory' = [memory EXCEPT ![k] = [txn |-> s, kind |-> kind, min |-> min, from |-> From(s, k)]]
  /\ UNCHANGED <<clock, txns, lock, commits, rollbacks, maxTs, synced, reader, seen>>

Apply(s, k) ==
  /\ memory[k].txn = s /\ memory[k].kind = "async"
  /\ Lay(s, k, memory[k])
  /\ memory' = [memory EXCEPT ![k] = Free]
  /\ UNCHANGED <<clock, commits, rollbacks, maxTs, synced, reader, seen>>

ApplyOne(s) ==
  LET t == txns[s]
      ts == Max({memory[k].min : k \in t.keys})
  IN
  /\ \A k \in t.keys : memory[k].txn = s /\ memory[k].kind = "one"
  /\ commits' = [k \in Keys |-> IF k \notin t.keys THEN commits[k]
       ELSE commits[k] \cup {[ts |-> ts, txn |-> s, from |-> memory[k].from]}]
  /\ lock' = [k \in Keys |-> IF k \in t.keys THEN Free ELSE lock[k]]
  /\ memory' = [k \in Keys |-> IF k \in t.keys THEN Free ELSE memory[k]]
  /\ UNCHANGED <<clock, txns, rollbacks, maxTs, synced, reader, seen>>

Drop(s) ==
  /\ memory' = [k \in Keys |-> IF memory[k].txn = s THEN Free ELSE memory[k]]
  /\ UNCHANGED <<clock, txns, lock, commits, rollbacks, maxTs, synced, reader, seen>>

Acquire(s, k, forUpdateTs) ==
  /\ k \in txns[s].keys
  /\ memory[k] = Free
  /\ <<k, s>> \notin rollbacks
  /\ lock[k] = Free \/ (lock[k].txn = s /\ lock[k].kind = "pessimistic")
  /\ forUpdateTs >= s
  /\ txns' = [txns EXCEPT ![s].asked =
       IF txns[s].locked = {} /\ CommitTs(s) = 0 THEN Max({@, forUpdateTs}) ELSE @]
  /\ \A c \in commits[k] : c.ts <= forUpdateTs
  /\ lock' = [lock EXCEPT ![k] =
       [txn |-> s, kind |-> "pessimistic", min |-> 0, from |-> forUpdateTs]]
  /\ UNCHANGED <<clock, memory, commits, rollbacks, maxTs, synced, reader, seen>>

Lose(k) ==
  /\ lock[k].kind = "pessimistic"
  /\ memory[k] = Free
  /\ lock' = [lock EXCEPT ![k] = Free]
  /\ UNCHANGED <<clock, txns, memory, commits, rollbacks, maxTs, synced, reader, seen>>

-------------------------------------------------------------------------------
(* Second phase, by the client or by a lock resolver *)

Commit(s, k, ts) ==
  LET t == txns[s] IN
  /\ Prewritten(s, k)
  /\ memory[k] = Free
  /\ \/ ts # 0 /\ ts = CommitTs(s)
     \/ /\ k = t.primary
        /\ t.locked = t.keys /\ ~t.async /\ ~t.quit
        /\ ts > t.since /\ ts <= clock
        /\ ts >= lock[k].min \/ ~Holds("commits at or above min_commit_ts")
  /\ commits' = [commits EXCEPT ![k] = @ \cup {[ts |-> ts, txn |-> s, from |-> lock[k].from]}]
  /\ lock' = [lock EXCEPT ![k] = Free]
  /\ UNCHANGED <<clock, txns, memory, rollbacks, maxTs, synced, reader, seen>>

Push(s, min) ==
  LET k == txns[s].primary IN
  /\ Prewritten(s, k) /\ lock[k].kind = "plain"
  /\ memory[k] = Free
  /\ min > lock[k].min
  /\ lock' = [lock EXCEPT ![k].min = min]
  /\ UNCHANGED <<clock, txns, memory, commits, rollbacks, maxTs, synced, reader, seen>>

Undo(s, k, stays) ==
  LET t == txns[s] IN
  /\ k \in t.keys
  /\ memory[k] = Free
  /\ \A c \in commits[k] : c.txn # s
  /\ \/ ~Prewritten(s, k)
     \/ /\ k = t.primary /\ Prewritten(s, k) /\ stays
        /\ lock[k].kind = "plain" \/ ~t.async \/ ~Holds("secondaries decide an async commit")
     \/ Prewritten(s, k) /\ (RolledBack(s) \/ t.quit)
  /\ lock' = [lock EXCEPT ![k] = IF @.txn = s THEN Free ELSE @]
  /\ rollbacks' = IF stays THEN rollbacks \cup {<<k, s>>} ELSE rollbacks
  /\ UNCHANGED <<clock, txns, memory, commits, maxTs, synced, reader, seen>>

-------------------------------------------------------------------------------
(* Readers *)

Raise(k, ts) ==
  /\ maxTs' = [maxTs EXCEPT ![k] = Max({@, ts})]
  /\ UNCHANGED <<clock, txns, lock, memory, commits, rollbacks, synced, seen>>

BeginRead(k, ts) ==
  /\ reader = Idle
  /\ IF Holds("reads raise max_ts") THEN Raise(k, ts)
     ELSE UNCHANGED <<clock, txns, lock, memory, commits, rollbacks, maxTs, synced, seen>>
  /\ (memory[k] = Free \/ memory[k].min > ts \/ ~Holds("reads look for memory locks")) = TRUE
  /\ reader' = [key |-> k, ts |-> ts]

Passes(l, ts) ==
  IF l.kind \in {"none", "pessimistic"} THEN TRUE
  ELSE
    \/ l.txn > ts
    \/ l.min > ts
    \/ CommitTs(l.txn) # 0
    \/ RolledBack(l.txn)
    \/ LET p == lock[txns[l.txn].primary] IN
       p.txn = l.txn /\ p.kind = "plain" /\ p.min > ts

EndRead ==
  /\ reader # Idle
  /\ Passes(lock[reader.key], reader.ts) = TRUE
  /\ seen' = [seen EXCEPT ![reader.key] = Max({@, reader.ts})]
  /\ reader' = Idle
  /\ UNCHANGED <<clock, txns, lock, memory, commits, rollbacks, maxTs, synced>>

-------------------------------------------------------------------------------
(* Region leaders *)

ChangeLeader(K) ==
  /\ maxTs' = [k \in Keys |-> IF k \in K THEN 0 ELSE maxTs[k]]
  /\ synced' = synced \ K
  /\ memory' = [k \in Keys |-> IF k \in K THEN Free ELSE memory[k]]
  /\ reader' = IF reader.key \in K THEN Idle ELSE reader
  /\ UNCHANGED <<clock, txns, lock, commits, rollbacks, seen>>

Sync(K, ts) ==
  /\ maxTs' = [k \in Keys |-> IF k \in K THEN Max({maxTs[k], ts}) ELSE maxTs[k]]
  /\ synced' = synced \cup K
  /\ UNCHANGED <<clock, txns, lock, memory, commits, rollbacks, reader, seen>>

-------------------------------------------------------------------------------
(* A client that has all its locks, or the first reader. Others would only add states. *)
SomebodyNeedsATimestamp ==
  \/ \E s \in DOMAIN txns :
       txns[s].locked = txns[s].keys /\ ~txns[s].async /\ txns[s].since = clock
  \/ Reads /\ reader = Idle /\ clock = 1 /\ \A k \in Keys : seen[k] = 0

Next ==
  \/ \E plan \in Plans :
       /\ clock < ClockMax
       /\ Cardinality(DOMAIN txns) < TxnsMax
       /\ clock' = clock + 1
       /\ Begin(clock + 1, plan)
  \/ clock < ClockMax /\ Draw(clock + 1)
     /\ SomebodyNeedsATimestamp
  \/ \E s \in DOMAIN txns :
       \/ /\ ~txns[s].quit
          /\ \E refused \in {{}} \cup {{k} : k \in txns[s].keys \ txns[s].locked} : Quit(s, refused)
       \/ \E k \in txns[s].keys :
            \/ "plain" \in txns[s].kinds /\ Prewrite(s, k, s + 1)
            \/ \E kind \in txns[s].kinds \ {"plain", "pessimistic"} :
                 \E min \in {s + 1, Max({maxTs[k], s}) + 1} : Publish(s, k, kind, min)
            \/ Apply(s, k)
            \/ "pessimistic" \in txns[s].kinds /\ Acquire(s, k, clock)
            \/ \E ts \in 1..clock + 1 : Commit(s, k, ts)
            \/ Undo(s, k, ~Prewritten(s, k) \/ k = txns[s].primary)
       \/ ApplyOne(s)
       \/ (\E k \in Keys : memory[k].txn = s) /\ Drop(s)
       \/ reader # Idle /\ Push(s, reader.ts + 1)
  \/ \E k \in Keys : Lose(k) \/ (Reads /\ clock > 0 /\ BeginRead(k, clock))
  \/ EndRead
  \/ Leaders /\ synced = Keys /\ ChangeLeader(Keys)
  \/ synced # Keys /\ Sync(Keys, clock)

Spec == Init /\ [][Next]_vars

-------------------------------------------------------------------------------
(* Properties *)

Versions(k) ==
  {[ts |-> c.ts, txn |-> c.txn] : c \in commits[k]} \cup
  LET s == lock[k].txn IN
  IF s # 0 /\ lock[k].kind # "pessimistic" /\ CommitTs(s) # 0
  THEN {[ts |-> CommitTs(s), txn |-> s]} ELSE {}

OneFate ==
  \A s \in DOMAIN txns : \A k \in txns[s].keys :
    LET records == {c \in commits[k] : c.txn = s} IN
    IF CommitTs(s) = 0 THEN records = {}
    ELSE IF records = {} THEN Prewritten(s, k)
    ELSE \A c \in records : c.ts = CommitTs(s)

NoLostUpdate ==
  \A k \in Keys : \A a, b \in commits[k] :
    a # b => a.ts # b.ts /\ (a.ts < b.ts => b.from >= a.ts)

SeenByAllWhoBeginLater == \A s \in DOMAIN txns : CommitTs(s) <= clock + 1

ReadsStay ==
  [][\A k \in Keys : {v \in Versions(k)' : v.ts <= seen[k]} = {v \in Versions(k) : v.ts <= seen[k]}]_vars

CommitsStay ==
  [][\A s \in DOMAIN txns : CommitTs(s) # 0 => CommitTs(s)' = CommitTs(s)]_vars
-------------------------------------------------------------------------------
(* The workloads of the models in the .cfg files *)

Plan(keys, primary, kinds) == [keys |-> keys, primary |-> primary, kinds |-> kinds]

OneWriter ==
  {Plan({"a", "b"}, "a", {"plain"}), Plan({"a", "b"}, "a", {"async"}),
   Plan({"a", "b"}, "a", {"one"})}

Rivals == {Plan({"b"}, "b", {"plain", "pessimistic"}), Plan({"b"}, "b", {"one"})}

AllKinds == {Plan({"a", "b"}, "a", {"plain", "async"})}
===============================================================================
