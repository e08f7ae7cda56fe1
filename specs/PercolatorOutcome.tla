--------------------------- MODULE PercolatorOutcome ---------------------------
(*
How a client finds out whether a transaction committed, given only its start_ts and primary key
(Rutile.outcome, and db.run after a lost response). This adds garbage collection to Percolator.

The transaction's own requests may still arrive at any time, and its client may still be running. So
finding no commit record proves nothing. The asker forces a decision, with the steps that Percolator
allows any lock resolver: it rolls the primary back, or checks the secondaries of an async commit.
It reports "aborted" only once it has seen a protected rollback record. Unprotected ones can be
collapsed at any time, so Percolator does not record them at all.

GC may remove any record at or below the safe point. That is more than it really does, and covers a
primary that was overwritten, deleted or only locked. A committed transaction can then be "rolled
back" without complaint, so the asker reads the safe point after it has seen the rollback record. A
commit record needs no such check.

GC also removes the rollback record that made an answer final. From then on, the store has to refuse
the transaction's late requests by their start_ts, as it does with gc.retention. Without that setting
the rule is an assumption: no request is in flight for as long as the GC lifetime.
*)
EXTENDS Percolator

VARIABLES
  safePoint,
  happened,   \* whether the transaction has ever been committed; no participant can read this
  asker       \* "idle", "checked", "rolled back", or an answer: "committed", "aborted", "too old"

allVars == <<vars, safePoint, happened, asker>>

(* The one transaction of the model. *)
T == 1

OutcomeInit == Init /\ safePoint = 0 /\ happened = FALSE /\ asker = "idle"

Holders(k) == {lock[k].txn, memory[k].txn} \ {0}

Transact ==
  /\ Next
  /\ \/ \A k \in Keys : \A s \in Holders(k)' \ Holders(k) : s > safePoint
     \/ ~Holds("stores refuse transactions below the safe point")
  /\ happened' = (happened \/ (T \in DOMAIN txns /\ CommitTs(T)' # 0))
  /\ UNCHANGED <<safePoint, asker>>

-------------------------------------------------------------------------------
(* Garbage collection *)

(* Locks below the new safe point have been resolved. *)
Advance ==
  /\ safePoint < clock + 1 /\ T \in DOMAIN txns
  /\ \A k \in Keys : Holders(k) = {}
  /\ safePoint' = safePoint + 1
  /\ UNCHANGED <<vars, happened, asker>>

Collect(k) ==
  /\ commits' = [commits EXCEPT ![k] = {c \in @ : c.ts > safePoint}]
  /\ rollbacks' = {r \in rollbacks : r[1] # k \/ r[2] > safePoint}
  /\ UNCHANGED <<clock, txns, lock, memory, maxTs, synced, reader, seen, safePoint, happened, asker>>

-------------------------------------------------------------------------------
(* The asker *)

HasCommitRecord == \E c \in commits[txns[T].primary] : c.txn = T

LooksAborted ==
  \/ RolledBack(T)
  \/ /\ ~Holds("a missing transaction is rolled back before the answer")
     /\ ~HasCommitRecord /\ ~Prewritten(T, txns[T].primary)

Ask ==
  /\ T \in DOMAIN txns
  /\ \/ asker \in {"idle", "checked"} /\ HasCommitRecord /\ asker' = "committed"
     \/ asker = "idle" /\ asker' = IF safePoint > T THEN "too old" ELSE "checked"
     \/ asker = "checked" /\ ~HasCommitRecord /\ LooksAborted /\ asker' = "rolled back"
     \/ /\ asker = "rolled back"
        /\ asker' = IF safePoint > T /\ Holds("the safe point is read after the rollback")
                    THEN "too old" ELSE "aborted"
  /\ UNCHANGED <<vars, safePoint, happened>>

OutcomeNext == Transact \/ Advance \/ Ask \/ \E k \in Keys : Collect(k)

OutcomeSpec == OutcomeInit /\ [][OutcomeNext]_allVars

-------------------------------------------------------------------------------
(* An answer never changes, so holding in every later state makes it final. *)
AnswersAreTrue ==
  /\ asker = "committed" => happened
  /\ asker = "aborted" => ~happened

EveryMode ==
  {Plan({"a", "b"}, "a", kinds) :
     kinds \in {{"plain"}, {"plain", "async"}, {"one"}, {"one", "pessimistic"}}}
===============================================================================
