------------------------------ MODULE LeaderLease ------------------------------
(*
Leader leases and timestamp monotonicity. The lease applies to regions and to PD, which both use
LeaderLease in rutile-raft. The timestamps model PD's TimestampOracle.

The problem. A paused or partitioned leader does not know that a new one has been elected. A read or a
timestamp that it serves locally could be older than what the new leader has already served. Checking
with a quorum each time would be correct but slow.

Leases. The leader sends periodic heartbeats. A follower that acknowledges one promises not to vote for
a while (ban). Once a quorum has acknowledged, no leader can be elected during that time, and the leader
may serve locally for slightly less (lease). Each timer runs on its own machine's clock, and clocks
drift. So Ban is the shortest real duration of a promise, Lease is the longest real duration of a lease,
and safety requires Lease <= Ban. The lease starts when the heartbeat is sent, not when it is
acknowledged. A pause is modeled as time passing between two steps.

Leader transfer. A leader may order a follower to campaign immediately, and voters then ignore their
ban. That order may arrive at any time, even after the transfer was aborted. So the leader stops using
its lease until every other member has a log entry newer than the one that the order names, which makes
the order obsolete.

Store liveness. A ban lasts ten seconds, too long to wait for a dead leader. So stores support each
other: a follower's store promises not to withdraw its support for a short time (Promise), and renews
that on every heartbeat. Support has an epoch, and withdrawing ends the epoch permanently. A covered
leader stamps its messages with the epoch, counts only acknowledgments from stores that support it, and
uses its lease only while all of their promises hold. In return, a follower may lift its ban as soon as
the stamped epoch is withdrawn. An unstamped message, such as TiKV sends, imposes the full ban. In the
model, only the members in Supported (at most one) use this protocol; the others lead without stamps.

A leader that loses the support of a quorum keeps its term: it cannot Confirm, and can again once the
support is back. If it does resign, it tells no follower, and its request for votes lifts their bans.

A learner's support does not matter to the lease, and it may have none. That changes when the leader
applies its promotion. Elections may count the new voter before then, or still leave it out afterwards.

Timestamps. A leader persists an upper bound on a quorum, and allocates timestamps below it from memory.
A new leader starts at the stored bound, and so above every timestamp issued before. A request reserves
its timestamp first and checks the lease afterwards (Reserve, Give). In the opposite order, the process
could pause in between and issue an old timestamp after a new leader has issued greater ones.

Percolator.tla explains how to read a specification.
*)
EXTENDS Integers, FiniteSets, TLC

CONSTANTS Members, Learners, Ban, Lease, TermMax, Window, TimestampMax, Supported, Promise, EpochMax, Without

VARIABLES
  term,     \* the latest term in which a leader was elected
  leads,    \* member -> the term in which it believes it is the leader, or 0
  follows,  \* member -> the latest term that it has seen
  ban,      \* member -> the time left in which it grants no vote
  lease,    \* member -> the time left of its lease
  orders,   \* members that a leader has ordered to campaign immediately
  revoked,  \* leaders that do not use their lease, since such an order may be in flight
  stored,   \* the bound persisted on a quorum; timestamps below it may be issued
  bound,    \* member -> its copy of the bound, or 0 while it issues nothing
  last,     \* member -> the last timestamp that it reserved
  asked,    \* member -> a timestamp that is reserved but not yet issued, or 0
  given,    \* the greatest timestamp issued
  grant,    \* member -> its support: the epoch, whether it is live, the time left of the promise,
            \*           and the last epoch before the member's restart
  held,     \* member -> the same as the supported leader knows it: epoch, counted, time left,
            \*           and whether a release of that epoch was ever sent
  covered,  \* whether the supported leader stamps its messages
  promoted, \* whether the supported leader has applied the promotion of the learners
  stamp     \* member -> the epoch on the last message of a leader, 0 for none

support == <<grant, held, covered, promoted, stamp>>
votes == <<term, leads, follows, ban, lease, orders, revoked, support>>
times == <<stored, bound, last, asked, given>>
vars == <<votes, times>>

Holds(rule) == rule \notin Without
Upholds(rule) == Holds(rule)  \* a rule of store liveness, which only LeaderLeaseSupport.cfg exercises
Respects(rule) == Holds(rule) \* a rule for learners, which only LeaderLeaseLearner.cfg exercises
Max(a, b) == IF a > b THEN a ELSE b
Quorums(S) == {q \in SUBSET S : Cardinality(q) = Cardinality(S) \div 2 + 1}
Voters == IF promoted THEN Members ELSE Members \ Learners
Covered(m) == m \in Supported /\ covered
PromisesHold ==
  \A x \in IF Respects("a new voter bounds the lease") THEN Voters ELSE Members \ Learners :
    held[x].counted => held[x].left > 0
Leased(m) ==
  /\ leads[m] # 0 /\ lease[m] > 0 /\ m \notin revoked
  /\ Covered(m) /\ Upholds("support bounds the lease") => PromisesHold

Init ==
  /\ term = 0 /\ leads = [m \in Members |-> 0] /\ follows = [m \in Members |-> 0]
  /\ ban = [m \in Members |-> 0] /\ lease = [m \in Members |-> 0]
  /\ orders = {} /\ revoked = {}
  /\ stored = 0 /\ bound = [m \in Members |-> 0] /\ last = [m \in Members |-> 0]
  /\ asked = [m \in Members |-> 0] /\ given = 0
  /\ grant = [m \in Members |-> [epoch |-> 0, live |-> FALSE, left |-> 0, forgotten |-> 0]]
  /\ held = [m \in Members |-> [epoch |-> 0, counted |-> FALSE, left |-> 0, released |-> FALSE]]
  /\ covered = FALSE /\ promoted = FALSE /\ stamp = [m \in Members |-> 0]

-------------------------------------------------------------------------------
(* Time and votes *)

Pass ==
  /\ ban' = [m \in Members |-> Max(0, ban[m] - 1)]
  /\ lease' = [m \in Members |-> Max(0, lease[m] - 1)]
  /\ grant' = [m \in Members |-> [grant[m] EXCEPT !.left = Max(0, @ - 1)]]
  /\ held' = [m \in Members |-> [held[m] EXCEPT !.left = Max(0, @ - 1)]]
  /\ UNCHANGED <<term, leads, follows, orders, revoked, covered, promoted, stamp, times>>

Elect(m, voters, next) ==
  /\ next > term
  /\ term' = next
  /\ leads' = [x \in Members |-> IF x = m THEN next ELSE IF x \in voters THEN 0 ELSE leads[x]]
  /\ follows' = [x \in Members |-> IF x \in voters THEN next ELSE follows[x]]
  /\ lease' = [x \in Members |-> IF x \in voters THEN 0 ELSE lease[x]]
  /\ revoked' = revoked \ voters
  /\ orders' = {}
  /\ bound' = [x \in Members |-> IF x \in voters THEN 0 ELSE bound[x]]
  /\ UNCHANGED <<ban, support, stored, last, asked, given>>

Stand(m, voters) ==
  /\ m \in voters
  /\ \/ m \in orders
     \/ \A x \in voters : ban[x] = 0 \/ ~Holds("followers keep from voting")
  /\ Elect(m, voters, term + 1)

(* A quorum has acknowledged an earlier heartbeat. The lease and the bans count from when it was sent.
   *)
Confirm(m, voters, ago) ==
  /\ leads[m] # 0 /\ m \in voters
  /\ \A x \in voters : follows[x] <= leads[m]
  /\ Covered(m) /\ Upholds("only supporters extend the lease") =>
       \A x \in voters \ {m} : held[x].counted
  /\ stamp' = [x \in Members |->
                IF x \notin voters THEN stamp[x] ELSE IF Covered(m) THEN held[x].epoch ELSE 0]
  /\ LET began == IF Holds("a lease runs from the question") THEN ago ELSE 0 IN
     lease' = [lease EXCEPT ![m] = Max(@, Lease - began)]
  /\ ban' = [x \in Members |-> IF x \in voters THEN Max(ban[x], Ban - ago) ELSE ban[x]]
  /\ UNCHANGED <<term, leads, follows, orders, revoked, grant, held, covered, promoted, times>>

(* Leader transfer: the order to campaign overrides the ban, and may arrive at any time. *)
HandOver(m, other) ==
  /\ leads[m] = term /\ m # other
  /\ orders' = orders \cup {other}
  /\ revoked' = IF Holds("handing over ends the lease") THEN revoked \cup {m} ELSE revoked
  /\ UNCHANGED <<term, leads, follows, ban, lease, support, times>>

(* Once every other member has a newer entry, none will obey the order. *)
TakeBack(m) ==
  /\ leads[m] = term /\ m \in revoked
  /\ revoked' = revoked \ {m}
  /\ orders' = IF Holds("old orders are void first") THEN {} ELSE orders
  /\ UNCHANGED <<term, leads, follows, ban, lease, support, times>>

-------------------------------------------------------------------------------
(* Store liveness. m is the supported store and x another one. *)

Roles == <<term, leads, follows, orders, revoked, times>>

(* Acknowledgments from before a change of support do not count after it. *)
Void(m, needed) == lease' = IF needed THEN [lease EXCEPT ![m] = 0] ELSE lease

Renew(x) ==
  /\ grant[x].live \/ grant[x].epoch < EpochMax
  /\ grant' = [grant EXCEPT ![x].epoch = IF grant[x].live THEN @ ELSE @ + 1,
                            ![x].live = TRUE, ![x].left = Promise]
  /\ UNCHANGED <<Roles, ban, lease, held, covered, promoted, stamp>>

(* The answer arrives, at any later time. *)
Learn(m, x) ==
  /\ grant[x].live
  /\ held[x].epoch = grant[x].epoch /\ Upholds("released support is gone") => held[x].counted
  /\ LET left == IF Upholds("support runs from the request") THEN grant[x].left ELSE Promise IN
     held' = [held EXCEPT ![x] = [epoch |-> grant[x].epoch, counted |-> TRUE, left |-> left,
                                  released |-> @.released /\ @.epoch = grant[x].epoch]]
  /\ Void(m, held[x].epoch # grant[x].epoch /\ Upholds("a new epoch voids the lease"))
  /\ UNCHANGED <<Roles, ban, grant, covered, promoted, stamp>>

(* The leader's store gets no response from x, or its own disk hangs. *)
Release(m, x) ==
  /\ held[x].counted
  /\ held' = [held EXCEPT ![x].counted = FALSE, ![x].left = 0, ![x].released = TRUE]
  /\ Void(m, Upholds("releasing support voids the lease"))
  /\ UNCHANGED <<Roles, ban, grant, covered, promoted, stamp>>

(* A release may arrive at any time, so it is enough that there was one. *)
Withdraw(x) ==
  /\ grant[x].live
  /\ \/ grant[x].left = 0 \/ ~Upholds("a promise is kept")
     \/ held[x].epoch = grant[x].epoch /\ held[x].released
  /\ grant' = [grant EXCEPT ![x].live = FALSE, ![x].left = 0]
  /\ UNCHANGED <<Roles, ban, lease, held, covered, promoted, stamp>>

Lift(x) ==
  /\ stamp[x] # 0 \/ ~Upholds("an unstamped ban is kept")
  /\ stamp[x] # 0 /\ Upholds("a ban outlives a restart") => stamp[x] > grant[x].forgotten
  /\ ~(grant[x].live /\ grant[x].epoch = stamp[x])
  /\ ban' = [ban EXCEPT ![x] = 0]
  /\ UNCHANGED <<Roles, lease, support>>

(* A crash loses the promises. The restarted store keeps the full ban for epochs that it has forgotten. *)
Restart(x) ==
  /\ grant' = [grant EXCEPT ![x].live = FALSE, ![x].left = 0, ![x].forgotten = grant[x].epoch]
  /\ ban' = [ban EXCEPT ![x] = Ban]
  /\ UNCHANGED <<Roles, lease, held, covered, promoted, stamp>>

(* A clean stop records that the ban rests only on support. The next start keeps just that promise. *)
Stop(x) ==
  /\ Upholds("a clean stop shortens only a stamped ban") =>
       ban[x] = 0 \/ stamp[x] > grant[x].forgotten
  /\ grant' = [grant EXCEPT ![x].live = FALSE, ![x].left = 0, ![x].forgotten = grant[x].epoch]
  /\ ban' = [ban EXCEPT ![x] = IF Upholds("a promise outlives a clean stop") THEN grant[x].left ELSE 0]
  /\ UNCHANGED <<Roles, lease, held, covered, promoted, stamp>>

(* A voter without store liveness joins the region, or the last one leaves. *)
SwitchCover(m) ==
  /\ covered' = ~covered
  /\ Void(m, Upholds("a change of cover voids the lease"))
  /\ UNCHANGED <<Roles, ban, grant, held, promoted, stamp>>

(* Like every change of a covered leader's members, this voids its lease. *)
Promote(m) ==
  /\ Learners # {} /\ ~promoted /\ promoted' = TRUE
  /\ Void(m, covered)
  /\ UNCHANGED <<Roles, ban, grant, held, covered, stamp>>

Resign(m) ==
  /\ leads[m] # 0
  /\ leads' = [leads EXCEPT ![m] = 0] /\ lease' = [lease EXCEPT ![m] = 0]
  /\ UNCHANGED <<term, follows, orders, revoked, times, ban, support>>

(* x, which has heard of no other leader, gets a request for its vote from m. *)
Forget(m, x) ==
  /\ \A other \in Members \ {m} : leads[other] = 0
  /\ Upholds("only a leader that has resigned asks for votes") => leads[m] = 0
  /\ ban' = [ban EXCEPT ![x] = 0]
  /\ UNCHANGED <<Roles, lease, support>>

(* A stamped message arrives after later ones without a stamp. *)
LateStamp(x) ==
  /\ ~Upholds("the newest stamp counts")
  /\ stamp' = [stamp EXCEPT ![x] = held[x].epoch]
  /\ UNCHANGED <<Roles, ban, lease, grant, held, covered, promoted>>

Liveness(m) ==
  \/ SwitchCover(m) \/ Promote(m) \/ Resign(m)
  \/ \E x \in Members \ {m} :
       \/ Renew(x) \/ Learn(m, x) \/ Release(m, x) \/ Withdraw(x) \/ Lift(x)
       \/ Restart(x) \/ Stop(x) \/ LateStamp(x) \/ Forget(m, x)

-------------------------------------------------------------------------------
(* Timestamps *)

(* Only the leader of the latest term can persist a bound on a quorum. *)
Store(m, from, to) ==
  /\ leads[m] # 0 /\ leads[m] = term
  /\ to > stored /\ from >= last[m]
  /\ bound[m] = 0 => (from >= stored \/ ~Holds("a new leader starts at the stored bound"))
  /\ stored' = to
  /\ bound' = [bound EXCEPT ![m] = to]
  /\ last' = [last EXCEPT ![m] = from]
  /\ UNCHANGED <<votes, asked, given>>

Reserve(m, ts) ==
  /\ bound[m] # 0 /\ asked[m] = 0
  /\ ts > last[m] /\ (ts < bound[m] \/ ~Holds("timestamps stay below the bound"))
  /\ last' = [last EXCEPT ![m] = ts]
  /\ asked' = [asked EXCEPT ![m] = ts]
  /\ UNCHANGED <<votes, stored, bound, given>>

Give(m) ==
  /\ asked[m] # 0 /\ (Leased(m) \/ ~Holds("the lease is looked at last"))
  /\ given' = asked[m]
  /\ asked' = [asked EXCEPT ![m] = 0]
  /\ UNCHANGED <<votes, stored, bound, last>>

-------------------------------------------------------------------------------
Next ==
  \/ Pass
  \/ \E m \in Supported : Liveness(m)
  \/ \E m \in Members :
       \/ \E voters \in Quorums(Members) \cup Quorums(Members \ Learners) :
            term < TermMax /\ Stand(m, voters)
       \/ \E voters \in Quorums(Voters), ago \in 0..Lease - 1 : Confirm(m, voters, ago)
       \/ \E other \in Members : HandOver(m, other)
       \/ TakeBack(m)
       \/ \E from \in {last[m], Max(stored, last[m])} :
            LET to == Max(stored + 1, from + Window) IN to < TimestampMax /\ Store(m, from, to)
       \/ Reserve(m, last[m] + 1) \/ Give(m)

Spec == Init /\ [][Next]_vars

-------------------------------------------------------------------------------
(* Properties *)

(* A leaseholder leads the latest term, so no other leader can have written since. *)
LeaseMeansNewest == \A m \in Members : Leased(m) => leads[m] = term

GivenGrows == [][given' >= given]_given

TimestampsGrow == \A m \in Members : asked[m] # 0 /\ Leased(m) => asked[m] > given

(* Keeps the model of store liveness small: the supported member leads first, and does not hand over. *)
OneFailover ==
  /\ orders = {}
  /\ \A m \in Members \ Supported : leads[m] # 1
  /\ term = 0 => \A x \in Members : grant[x].epoch = 0
  /\ \A m \in Members : leads[m] > 1 => m \notin Supported /\ lease[m] = 0
  /\ Cardinality({x \in Members : grant[x].epoch > 1 \/ grant[x].forgotten > 0}) <= 1

Symmetry == Permutations(Members \ Supported)
===============================================================================
