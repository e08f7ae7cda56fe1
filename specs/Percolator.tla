------------------------------ MODULE Percolator ------------------------------
(*
How transactions commit: docs/internals/transactions.md as a program that can be checked.

The problem. A transaction changes several keys, which lie in regions of different stores. Its client
may die between any two steps. Messages get lost, come late, or come twice. Others read and write the
same keys meanwhile. Still all must agree on one fate for all of its keys, and a reader at a
timestamp must see the same for ever.

Who acts. A client begins with a timestamp from the oracle (start_ts) and lays a lock on each key
(Prewrite). One key is its primary. Then there are three ways to commit:
  - two phases: with all locks laid the client draws a commit timestamp. The moment in which the
    primary's lock becomes a commit record decides; the other keys follow in any order.
  - async: each lock names a timestamp below which the transaction will not commit. Once all locks
    are laid it is committed, at the largest of them, and nobody needs to say so.
  - one phase: all keys are in one region, which writes the commit records at once.
A reader at ts first raises max_ts of the leader to ts, then looks for locks in the leader's memory,
then reads. A timestamp that the store computes for a commit lies above max_ts, and the lock stands in
memory from the moment in which max_ts was read. So whichever comes first, the reader meets the lock,
or the commit lies above the read.
Whoever meets a lock that is in the way may find out what became of its transaction, and end it there:
by the primary in two phases, by all keys in an async commit. What was rolled back leaves a record on
the key that decided, so that a lock which comes late is refused.

Messages are no variables here. What a client once asked for may be done at any later time, again, or
never; so the steps only require that the client got so far. Clients die by doing nothing more.

What the code must keep and a reader may overlook: a client that gives an async commit up must know a
key that will never be locked (Quit). "Somebody else's lock is in the way" is not enough: the same
prewrite may still be under way, lay the last lock, and so commit what the client is rolling back.

Left out: values, shared locks, and how records are stored. PercolatorOutcome.tla adds garbage
collection, and a client that asks afterwards whether its transaction committed.

How to read this. A specification says which states there are (VARIABLES), how all begins (Init), and
which steps may happen (Next). A step is a formula: x is a variable before it and x' after it; /\ is
"and", \/ is "or", [f EXCEPT ![k] = v] is the table f with another value for k. TLC, the model
checker, tries every order of steps for a few participants, and looks in each state whether the
promises at the end hold. A rule that is named by Holds can be left out through Without, to see what
it is there for.
*)
EXTENDS Integers, FiniteSets

CONSTANTS Keys, Plans, TxnsMax, ClockMax, Leaders, Reads, Without

VARIABLES
  clock,      \* the oracle's newest timestamp
  txns,       \* start_ts -> what its client planned and got so far
  lock,       \* key -> the lock that is applied there
  memory,     \* key -> the lock that its leader shows readers until it is applied
  commits,    \* key -> commit records
  rollbacks,  \* protected rollback records: pairs of key and start_ts
  maxTs,      \* key -> largest timestamp that was read at its leader
  synced,     \* keys whose leader has asked the oracle since it leads
  reader,     \* one read that is under way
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
(* What became of a transaction *)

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
(* Second phase, by the client or by whoever met a lock *)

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
(* Leaders of regions *)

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
(* Promises *)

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
(* What the models in the .cfg files have their transactions do *)

Plan(keys, primary, kinds) == [keys |-> keys, primary |-> primary, kinds |-> kinds]

OneWriter ==
  {Plan({"a", "b"}, "a", {"plain"}), Plan({"a", "b"}, "a", {"async"}),
   Plan({"a", "b"}, "a", {"one"})}

Rivals == {Plan({"b"}, "b", {"plain", "pessimistic"}), Plan({"b"}, "b", {"one"})}

AllKinds == {Plan({"a", "b"}, "a", {"plain", "async"})}
===============================================================================
