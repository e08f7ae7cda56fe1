---------------------------- MODULE PercolatorTrace ----------------------------
EXTENDS Percolator, Sequences, Steps

VARIABLES run, step

PlanOf(e) ==
  [keys |-> e.keys, kinds |-> e.kinds,
   primary |-> CHOOSE k \in Keys :
     IF e.primary # {} THEN k \in e.primary ELSE e.keys = {} \/ k \in e.keys]

(* The versions that a read at a timestamp can see, excluding lock-only records. *)
Values(k, ts, puts) == {v \in Versions(k) : v.ts <= ts /\ <<v.txn, k>> \in puts}

Puts(steps) ==
  UNION {{<<steps[i].txn, k>> : k \in steps[i].puts} :
    i \in {j \in 1..Len(steps) : steps[j].op = "begin"}}
Deletes(steps) ==
  UNION {{<<steps[i].txn, k>> : k \in steps[i].deletes} :
    i \in {j \in 1..Len(steps) : steps[j].op = "begin"}}
AllPuts == [r \in 1..Len(Traces) |-> Puts(Traces[r])]
AllDeletes == [r \in 1..Len(Traces) |-> Deletes(Traces[r])]

Answered(k, ts, writer) ==
  LET found == Values(k, ts, AllPuts[run] \cup AllDeletes[run])
      newest == CHOOSE v \in found : \A w \in found : w.ts <= v.ts
      value == IF found = {} THEN 0
               ELSE IF <<newest.txn, k>> \in AllDeletes[run] THEN 0 ELSE newest.txn
  IN
  /\ value = writer
  /\ k \notin synced \/ ts <= maxTs[k]
  /\ seen' = [seen EXCEPT ![k] = Max({@, ts})]
  /\ UNCHANGED <<clock, txns, lock, memory, commits, rollbacks, maxTs, synced, reader>>

RaiseAll(K, ts) ==
  /\ maxTs' = [k \in Keys |-> IF k \in K THEN Max({maxTs[k], ts}) ELSE maxTs[k]]
  /\ UNCHANGED <<clock, txns, lock, memory, commits, rollbacks, synced, reader, seen>>

Does(e) ==
  CASE e.op = "draw" -> Draw(e.ts)
    [] e.op = "begin" -> Begin(e.txn, PlanOf(e)) /\ UNCHANGED clock
    [] e.op = "quit" -> Quit(e.txn, e.refused)
    [] e.op = "told" -> (e.ts = CommitTs(e.txn) \/ txns[e.txn].keys = {}) /\ UNCHANGED vars
    [] e.op = "read" -> Answered(e.key, e.ts, e.txn)
    [] e.op = "leaderless" -> ChangeLeader(e.keys)
    [] e.op = "sync" -> Sync(e.keys, e.ts)
    [] e.op = "raise" -> RaiseAll(e.keys, e.ts)
    [] e.op = "publish" -> Publish(e.txn, e.key, e.kind, e.min)
    [] e.op = "one" -> ApplyOne(e.txn)
    [] e.op = "apply" -> Apply(e.txn, e.key) /\ lock'[e.key].min = e.min
    [] e.op = "prewrite" -> Prewrite(e.txn, e.key, e.min)
    [] e.op = "acquire" -> Acquire(e.txn, e.key, e.ts)
    [] e.op = "lose" -> Lose(e.key)
    [] e.op = "push" -> Push(e.txn, e.min)
    [] e.op = "commit" -> Commit(e.txn, e.key, e.ts)
    [] e.op = "undo" -> Undo(e.txn, e.key, e.stays)

TraceInit == Init /\ run \in 1..Len(Traces) /\ step = 1

TraceNext ==
  IF step > Len(Traces[run]) THEN UNCHANGED <<vars, run, step>>
  ELSE Does(Traces[run][step]) /\ step' = step + 1 /\ run' = run

(* ReadsStay for writes only: a read passes a lock that changes no value, and
   that lock may then commit below the read's timestamp. *)
ValuesRead(k, ts) == Values(k, ts, AllPuts[run] \cup AllDeletes[run])
ValuesStay == [][\A k \in Keys : \A ts \in {seen[k]} : ValuesRead(k, ts)' = ValuesRead(k, ts)]_vars

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, run, step>>
===============================================================================
