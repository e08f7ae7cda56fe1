package io.rutile.raft.log;

import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.HardState;

/** A peer's persisted state at startup. Both are default instances for a new peer. */
public record InitialState(HardState hardState, ConfState confState) {}
