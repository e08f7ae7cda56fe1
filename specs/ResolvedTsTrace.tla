---------------------------- MODULE ResolvedTsTrace ----------------------------
(* Checks the resolved timestamps of simulated stores against ResolvedTs. A trace is the history of one
   key: its commits in apply order, interleaved with the announcements. *)
EXTENDS ResolvedTs, Sequences, Steps

VARIABLES run, step

Committed(s, ts) ==
  /\ txns' = [x \in DOMAIN txns \cup {s} |->
       IF x = s THEN [step |-> "committed", ts |-> ts, place |-> Written + 1] ELSE txns[x]]
  /\ UNCHANGED <<clock, maxTs, synced, round, safe>>

Does(e) ==
  CASE e.op = "commit" -> Committed(e.txn, e.ts)
    [] e.op = "announce" -> Announce(e.ts, Written) /\ UNCHANGED round

TraceInit == Init /\ run \in 1..Len(Traces) /\ step = 1

TraceNext ==
  IF step > Len(Traces[run]) THEN UNCHANGED <<vars, run, step>>
  ELSE Does(Traces[run][step]) /\ step' = step + 1 /\ run' = run

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, run, step>>
===============================================================================
