---------------------------- MODULE LeaderLeaseTrace ----------------------------
(* Checks the timestamps issued by simulated PD members against LeaderLease. A trace records which
   member persisted each bound and issued each timestamp. It omits time and heartbeats, so a leader may
   hold a lease whenever no newer term has begun. *)
EXTENDS LeaderLease, Sequences, Steps

VARIABLES run, step

(* All timestamps from first to ts. *)
Gave(m, first, ts) ==
  /\ leads[m] # 0 /\ leads[m] = term
  /\ first > last[m] /\ first > given /\ ts < bound[m]
  /\ last' = [last EXCEPT ![m] = ts]
  /\ given' = ts
  /\ UNCHANGED <<votes, stored, bound, asked>>

Does(e) ==
  CASE e.op = "elect" -> Elect(e.member, Members, e.term)
    [] e.op = "store" -> Store(e.member, Max(stored, last[e.member]), e.bound)
    [] e.op = "extend" -> Store(e.member, last[e.member], e.bound)
    [] e.op = "give" -> Gave(e.member, e.first, e.last)

TraceInit == Init /\ run \in 1..Len(Traces) /\ step = 1

TraceNext ==
  IF step > Len(Traces[run]) THEN UNCHANGED <<vars, run, step>>
  ELSE Does(Traces[run][step]) /\ step' = step + 1 /\ run' = run

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, run, step>>
===============================================================================
