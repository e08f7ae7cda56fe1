package io.rutile.raft.log;

import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.HardState;

/** A peer's persisted state at startup. If it has none, both fields are protobuf defaults. */
public record InitialState(HardState hardState, ConfState confState) {}
