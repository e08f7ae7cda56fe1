-------------------------------- MODULE Rebuild --------------------------------
(*
A server that cannot start is rebuilt from the others. The Raft group is a region (Kind = "store") or
PD's own (Kind = "member"). The server asks to be removed, waits until it is, sets its files aside and
starts empty. A store learns of its removal from PD's region map, which lags, and goes back when PD
fails over or is restored. A PD member learns of it from the group itself.

The log holds only membership changes, so a log position is also an epoch. A peer that misses its
removal stays behind and can campaign at any later time. A server that has neither a peer nor a
tombstone creates the peer that a vote request names, and votes. Any server can fail at any step.
Crashes and partitions need no step of their own: a server may take no part for any length of time,
and one that crashes during a rebuild resumes it.

Percolator.tla explains how to read a specification.
*)
EXTENDS Integers, Sequences, FiniteSets, TLC

CONSTANTS Kind, Servers, Founders, ChangesMax, FaultsMax, Without

VARIABLES
  log,      \* the committed configurations; each is a set of <<server, ID>>
  id,       \* server -> its store or member ID
  known,    \* server -> the last position in its replica or tombstone; 0 for neither
  disk,     \* server -> "sound", "corrupt", or "hidden" by a missing mount or permission
  phase,    \* server -> "normal", "retiring" or "retired"
  view,     \* the position that PD's region map shows
  rewound,  \* whether that has ever gone back
  deleted,  \* the <<server, ID>> whose files are gone
  faults

vars == <<log, id, known, disk, phase, view, rewound, deleted, faults>>

Holds(rule) == rule \notin Without
Last == Len(log)
Self(s) == <<s, id[s]>>
In(at) == {s \in Servers : Self(s) \in log[at]}
IsMajority(group, at) == 2 * Cardinality(group \cap In(at)) > Cardinality(log[at])
Running ==
  {s \in Servers : \/ disk[s] = "sound" /\ phase[s] = "normal"
                   \/ disk[s] = "corrupt" /\ ~Holds("a corrupt server stays out of Raft")}

Init ==
  /\ log = <<{<<s, 1>> : s \in Founders}>>
  /\ id = [s \in Servers |-> 1]
  /\ known = [s \in Servers |-> IF s \in Founders THEN 1 ELSE 0]
  /\ disk = [s \in Servers |-> "sound"]
  /\ phase = [s \in Servers |-> "normal"]
  /\ view = 1 /\ rewound = FALSE /\ deleted = {} /\ faults = 0

Commit(next, learners) ==
  /\ Last <= ChangesMax
  /\ log' = Append(log, next)
  /\ \E quorum \in SUBSET (Running \cap In(Last)) :
       /\ IsMajority(quorum, Last)
       /\ known' = [s \in Servers |-> IF s \in quorum \cup learners THEN Last + 1 ELSE known[s]]
  /\ UNCHANGED <<id, disk, phase, rewound, deleted, faults>>

\* A peer gets its vote after PD has seen it catch up as a learner.
Add(s) == s \in Running \ In(Last) /\ Commit(log[Last] \cup {Self(s)}, {s}) /\ view' = Last + 1

\* For a rebuild or for any other reason.
Remove(peer) ==
  /\ Cardinality(log[Last]) > 2 /\ Commit(log[Last] \ {peer}, {})
  /\ view' = IF Kind = "member" THEN Last + 1 ELSE view

Destroy(s) ==
  /\ s \in Running \ In(Last) /\ known[s] > 0
  /\ known' = [known EXCEPT ![s] = IF Holds("a removed peer leaves a tombstone") THEN Last ELSE 0]
  /\ UNCHANGED <<log, id, disk, phase, view, rewound, deleted, faults>>

Report == view' = Last /\ UNCHANGED <<log, id, known, disk, phase, rewound, deleted, faults>>

Fault == faults < FaultsMax /\ faults' = faults + 1

Rewind ==
  /\ Kind = "store" /\ Fault /\ view' \in 1..(view - 1) /\ rewound' = TRUE
  /\ UNCHANGED <<log, id, known, disk, phase, deleted>>

Corrupt(s) ==
  /\ disk[s] = "sound" /\ Fault
  /\ disk' = [disk EXCEPT ![s] = "corrupt"] /\ known' = [known EXCEPT ![s] = 0]
  /\ UNCHANGED <<log, id, phase, view, rewound, deleted>>

Hide(s) ==
  /\ disk[s] = "sound" /\ Fault /\ disk' = [disk EXCEPT ![s] = "hidden"]
  /\ UNCHANGED <<log, id, known, phase, view, rewound, deleted>>

Mount(s) ==
  /\ disk[s] = "hidden" /\ disk' = [disk EXCEPT ![s] = "sound"]
  /\ UNCHANGED <<log, id, known, phase, view, rewound, deleted, faults>>

Begin(s) ==
  /\ phase[s] = "normal"
  /\ disk[s] = "corrupt" \/ (disk[s] = "hidden" /\ ~Holds("only corruption starts a rebuild"))
  /\ phase' = [phase EXCEPT ![s] = "retiring"]
  /\ UNCHANGED <<log, id, known, disk, view, rewound, deleted, faults>>

\* From here on, restoring the files no longer brings the server back.
Retire(s) ==
  /\ phase[s] = "retiring"
  /\ s \notin In(view) \/ ~Holds("a rebuild waits for the removal")
  /\ phase' = [phase EXCEPT ![s] = "retired"]
  /\ UNCHANGED <<log, id, known, disk, view, rewound, deleted, faults>>

\* A PD member keeps its old files only until its next rebuild.
StartEmpty(s) ==
  /\ phase[s] = "retired"
  /\ id' = [id EXCEPT ![s] = IF Holds("a rebuilt server takes a new ID") THEN @ + 1 ELSE @]
  /\ deleted' =
       IF Kind = "store" /\ Holds("a store keeps its old files") THEN deleted ELSE deleted \cup {Self(s)}
  /\ known' = [known EXCEPT ![s] = 0]
  /\ disk' = [disk EXCEPT ![s] = "sound"] /\ phase' = [phase EXCEPT ![s] = "normal"]
  /\ UNCHANGED <<log, view, rewound, faults>>

Next ==
  \/ Report \/ Rewind
  \/ \E peer \in log[Last] : Remove(peer)
  \/ \E s \in Servers :
       Add(s) \/ Destroy(s) \/ Corrupt(s) \/ Hide(s) \/ Mount(s) \/ Begin(s) \/ Retire(s) \/ StartEmpty(s)

Spec == Init /\ [][Next]_vars
Symmetry == Permutations(Founders)

--------------------------------------------------------------------------------
CanWin(s) ==
  /\ known[s] > 0 /\ s \in In(known[s])
  /\ IsMajority({voter \in Running : known[voter] <= known[s]}, known[s])

NoStaleLeader == \A s \in Running : CanWin(s) => known[s] = Last

SoundMajorityServes ==
  IsMajority({s \in Servers : disk[s] = "sound"}, Last) => IsMajority(Running, Last)

MembersAreNotRetired == rewound \/ \A s \in In(Last) : phase[s] # "retired"

NeededFilesStay == log[Last] \cap deleted = {}
================================================================================
