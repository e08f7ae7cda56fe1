--------------------------- MODULE RegionMergeTrace ---------------------------
(* Checks the merges of simulated clusters against RegionMerge. A trace records what each store applied.
   An entry counts as committed when the first store applies it. *)
EXTENDS RegionMerge, Steps

VARIABLES run, step

CommitAndApply(s, entry) ==
  /\ peer[s] = "here"
  /\ IF Has(source, entry) THEN UNCHANGED source
     ELSE /\ IF entry = "prepare" THEN MayPrepare ELSE MayRollBack
          /\ source' = Append(source, entry)
  /\ at' = [at EXCEPT ![s] = Place(source', entry)]
  /\ UNCHANGED <<target, to, peer, gone, unsure>>

(* If a target jumps past the merge, the source's peer stays until the trace shows it leaving. *)
Advance(s, n) ==
  IF Merged /\ to[s] < Place(target, "merge") /\ Place(target, "merge") < n THEN Skip(s, n)
  ELSE Reach(s, n, ~StandsStill(s)) /\ UNCHANGED unsure

Does(e) ==
  CASE e.op = "source" -> CommitAndApply(e.store, e.entry)
    [] e.op = "grow" -> IF e.entry = "merge" THEN Merge ELSE Change
    [] e.op = "target" -> Advance(e.store, e.place)
    [] e.op = "remove" -> Remove(e.store)
    [] e.op = "leave" -> IF peer[e.store] = "taken" THEN UNCHANGED vars ELSE Leave(e.store)

TraceInit == Init /\ run \in 1..Len(Traces) /\ step = 1

TraceNext ==
  IF step > Len(Traces[run]) THEN UNCHANGED <<vars, run, step>>
  ELSE Does(Traces[run][step]) /\ step' = step + 1 /\ run' = run

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, run, step>>
===============================================================================
