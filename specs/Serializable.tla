------------------------------ MODULE Serializable ------------------------------
(*
Serializable transactions in the Java client. Percolator.tla shows that snapshots are stable and commits
atomic. This specification adds one promise: no key that a serializable transaction has read changes
between its start_ts and its commit_ts. It then acts as if it ran entirely at its commit_ts.

A validator prewrites, gets its commit_ts, and checks its reads before it commits. "a" and "b" each read
the key that the other writes. "w" is an optional writer under snapshot isolation, which writes the key
that "a" reads, in one phase or two. An absent key and a scanned range are checked like any other key.

Percolator.tla explains how to read a specification.
*)
EXTENDS Integers

CONSTANT Without

VARIABLES
  tso,        \* the latest timestamp; it grows by 2, so that stores can compute one in between
  maxTs,      \* key -> the max_ts of its store
  lock,       \* key -> the transaction that has prewritten it
  records,    \* key -> the timestamps of its commit and rollback records that GC has left
  safePoint,
  txns,       \* txn -> its phase and timestamps, and the min_commit_ts of its lock
  disturbed   \* whether anything but the two validators has acted

vars == <<tso, maxTs, lock, records, safePoint, txns, disturbed>>

Holds(rule) == rule \notin Without
Max(m, n) == IF m > n THEN m ELSE n

Keys == {"x", "y"}
Validators == {"a", "b"}
Txns == Validators \cup {"w"}
Read(t) == IF t = "a" THEN "x" ELSE "y"
Written(t) == IF t = "a" THEN "y" ELSE "x"
Free == "free"

Init ==
  /\ tso = 0 /\ safePoint = 0 /\ disturbed = FALSE
  /\ maxTs = [k \in Keys |-> 0]
  /\ lock = [k \in Keys |-> Free]
  /\ records = [k \in Keys |-> {}]
  /\ txns = [t \in Txns |-> [phase |-> "new", start |-> 0, commit |-> 0, minCommit |-> 0]]

In(t, phase) == txns[t].phase = phase
Enter(t, phase) == txns' = [txns EXCEPT ![t].phase = phase]
ChangedSinceStart(t, k) == \E ts \in records[k] : ts > txns[t].start

\* Replaces the transaction's lock, if it has one, by a record.
Finish(t, phase, ts) ==
  /\ txns' = [txns EXCEPT ![t].phase = phase, ![t].commit = IF phase = "committed" THEN ts ELSE 0]
  /\ lock' = [lock EXCEPT ![Written(t)] = IF @ = t THEN Free ELSE @]
  /\ records' = [records EXCEPT ![Written(t)] = @ \cup {ts}]

RollBack(t) == Finish(t, "aborted", txns[t].start)

\* Gets the start_ts and reads.
Begin(t) ==
  /\ In(t, "new")
  /\ tso' = tso + 2
  /\ txns' = [txns EXCEPT ![t].phase = "begun", ![t].start = tso']
  /\ maxTs' = IF t \in Validators THEN [maxTs EXCEPT ![Read(t)] = tso'] ELSE maxTs
  /\ disturbed' = (disturbed \/ t = "w")
  /\ UNCHANGED <<lock, records, safePoint>>

Prewrite(t) ==
  /\ In(t, "begun") /\ lock[Written(t)] = Free
  /\ IF ChangedSinceStart(t, Written(t))
       THEN Enter(t, "aborted") /\ UNCHANGED lock
       ELSE Enter(t, "prewritten") /\ lock' = [lock EXCEPT ![Written(t)] = t]
  /\ UNCHANGED <<tso, maxTs, records, safePoint, disturbed>>

\* 1PC and async commit: the store picks the commit_ts, and the prewrite decides.
CommitAtOnce(t) ==
  /\ t = "w" \/ ~Holds("a validator commits in two phases")
  /\ In(t, "begun") /\ lock[Written(t)] = Free /\ ~ChangedSinceStart(t, Written(t))
  /\ Finish(t, "committed", Max(txns[t].start, maxTs[Written(t)]) + 1)
  /\ UNCHANGED <<tso, maxTs, safePoint, disturbed>>

GetCommitTs(t) ==
  /\ In(t, "prewritten")
  /\ tso' = tso + 2
  /\ txns' = [txns EXCEPT ![t].commit = tso',
                          ![t].phase = IF t \in Validators /\ Holds("reads are validated")
                                         THEN "stamped" ELSE "valid"]
  /\ UNCHANGED <<maxTs, lock, records, safePoint, disturbed>>

\* From here on, a new lock on the key commits above the validator.
RaiseMaxTs(t) ==
  /\ In(t, "stamped") /\ Enter(t, "checking")
  /\ maxTs' = IF Holds("max_ts is raised before the check")
                THEN [maxTs EXCEPT ![Read(t)] = Max(@, txns[t].commit)] ELSE maxTs
  /\ UNCHANGED <<tso, lock, records, safePoint, disturbed>>

\* Whether the key that t has read has a lock that may still commit at or below t.
Blocked(t) ==
  LET owner == lock[Read(t)] IN
  /\ Holds("a lock fails the check")
  /\ owner # Free
  /\ Max(txns[owner].start, txns[owner].minCommit) <= txns[t].commit

Waits(t) ==
  /\ In(t, "checking") /\ ~ChangedSinceStart(t, Read(t)) /\ Blocked(t)
  /\ IF txns[lock[Read(t)]].start < txns[t].start
       THEN Holds("a validator waits for an older one")
       ELSE ~Holds("a validator gives way to a younger one")

Check(t) ==
  /\ In(t, "checking") /\ ~Waits(t)
  /\ IF ChangedSinceStart(t, Read(t)) \/ Blocked(t)
       THEN Enter(t, "failed")
       ELSE Enter(t, "checked")
  /\ UNCHANGED <<tso, maxTs, lock, records, safePoint, disturbed>>

\* A validator's lock has no min_commit_ts, so only the writer can be pushed.
Push(t) ==
  /\ In(t, "checking") /\ Blocked(t) /\ lock[Read(t)] = "w"
  /\ txns' = [txns EXCEPT !["w"].minCommit = txns[t].commit + 1]
  /\ UNCHANGED <<tso, maxTs, lock, records, safePoint, disturbed>>

CheckSafePoint(t) ==
  /\ In(t, "checked")
  /\ Enter(t, IF txns[t].start < safePoint /\ Holds("the safe point is checked last")
                THEN "failed" ELSE "valid")
  /\ UNCHANGED <<tso, maxTs, lock, records, safePoint, disturbed>>

Commit(t) ==
  /\ In(t, "valid")
  /\ IF txns[t].commit < txns[t].minCommit
       THEN Enter(t, "prewritten") /\ UNCHANGED <<lock, records>>
       ELSE Finish(t, "committed", txns[t].commit)
  /\ UNCHANGED <<tso, maxTs, safePoint, disturbed>>

Abort(t) == In(t, "failed") /\ RollBack(t) /\ UNCHANGED <<tso, maxTs, safePoint, disturbed>>

\* The client has crashed or stalled, and another one resolves its lock.
Expire(t) ==
  /\ In(t, "prewritten") \/ In(t, "valid")
  /\ RollBack(t) /\ disturbed' = TRUE
  /\ UNCHANGED <<tso, maxTs, safePoint>>

\* Once after the writer's commit, GC removes every record, as it does for a deleted key.
Collect ==
  /\ safePoint = 0 /\ In("w", "committed")
  /\ safePoint' = tso /\ disturbed' = TRUE
  /\ records' = [k \in Keys |-> {ts \in records[k] : ts > tso}]
  /\ UNCHANGED <<tso, maxTs, lock, txns>>

Next ==
  \/ \E t \in Txns :
       Begin(t) \/ Prewrite(t) \/ CommitAtOnce(t) \/ GetCommitTs(t) \/ Commit(t) \/ Expire(t)
  \/ \E t \in Validators : RaiseMaxTs(t) \/ Check(t) \/ Push(t) \/ CheckSafePoint(t) \/ Abort(t)
  \/ Collect

Spec == Init /\ [][Next]_vars

ReadsHoldUntilCommit ==
  \A t \in Validators, other \in Txns :
    In(t, "committed") /\ In(other, "committed") /\ Written(other) = Read(t)
      => txns[other].commit \notin (txns[t].start + 1)..txns[t].commit

NoDeadlock == ~(Waits("a") /\ lock["x"] = "b" /\ Waits("b"))

\* Left to themselves, the validators do not both abort.
OneWins == disturbed \/ \E t \in Validators : ~In(t, "aborted")
=================================================================================
