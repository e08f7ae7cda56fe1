------------------------------ MODULE LeaseNotice ------------------------------
(*
How liveness heartbeats prolong a hibernated region's lease. LeaderLease.tla shows that a lease is
safe while a quorum withholds its votes. This shows that a prolonged lease ends before the embargo of
a follower that it rests on, within one epoch of support.

A follower's embargo counts down only while it is awake. Notice ticks before the end, it increments its
store's count of doubts, which every grant of support carries. A grant prolongs the lease if the leader
knew that count before it sent the message that the follower acknowledged.
*)
EXTENDS Integers

CONSTANTS Embargo, Notice, DoubtsMax, Without

VARIABLES
  embargo,  \* ticks for which the follower withholds its vote
  doubts,   \* the count on the follower's store
  known,    \* the count as the leader's store knows it
  round,    \* a Raft message in flight: its stage, and the count known when it was sent
  grant,    \* a request for support in flight: its stage, the count, and the time left of its notice
  acked,    \* the count known when the last acknowledged message was sent
  left      \* the time left of the last grant's notice

vars == <<embargo, doubts, known, round, grant, acked, left>>

Holds(rule) == rule \notin Without
Less(n) == IF n > 0 THEN n - 1 ELSE 0

Init ==
  /\ embargo = 0 /\ doubts = 0 /\ known = 0 /\ acked = -1 /\ left = 0
  /\ round = [stage |-> "none", count |-> 0]
  /\ grant = [stage |-> "none", count |-> 0, left |-> 0]

Pass(awake) ==
  /\ embargo' = IF awake THEN Less(embargo) ELSE embargo
  /\ doubts' = IF awake /\ embargo = Notice + 1 /\ Holds("a follower gives notice") THEN doubts + 1 ELSE doubts
  /\ left' = Less(left)
  /\ grant' = [grant EXCEPT !.left = IF Holds("a notice runs from the request") THEN Less(@) ELSE @]
  /\ UNCHANGED <<known, round, acked>>

\* A new message replaces the one in flight, which is lost.
Send ==
  /\ round' = [stage |-> "sent", count |-> known]
  /\ UNCHANGED <<embargo, doubts, known, grant, acked, left>>

Acknowledge ==
  /\ round.stage = "sent"
  /\ round' = [round EXCEPT !.stage = "answered"] /\ embargo' = Embargo
  /\ UNCHANGED <<doubts, known, grant, acked, left>>

Confirm ==
  /\ round.stage = "answered"
  /\ acked' = IF Holds("an acknowledgment counts from the question") THEN round.count ELSE known
  /\ UNCHANGED <<embargo, doubts, known, round, grant, left>>

Request ==
  /\ grant' = [stage |-> "sent", count |-> 0, left |-> Notice]
  /\ UNCHANGED <<embargo, doubts, known, round, acked, left>>

Grant ==
  /\ grant.stage = "sent"
  /\ grant' = [grant EXCEPT !.stage = "answered", !.count = doubts]
  /\ UNCHANGED <<embargo, doubts, known, round, acked, left>>

Learn ==
  /\ grant.stage = "answered"
  /\ known' = grant.count /\ left' = grant.left
  /\ UNCHANGED <<embargo, doubts, round, grant, acked>>

Next == Pass(TRUE) \/ Pass(FALSE) \/ Send \/ Acknowledge \/ Confirm \/ Request \/ Grant \/ Learn

Spec == Init /\ [][Next]_vars

LeaseWithinEmbargo == acked = known /\ left > 0 => embargo > 0

FewDoubts == doubts <= DoubtsMax
===============================================================================
