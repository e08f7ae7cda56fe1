/**
 * Benchmarks replication alone: in-process stores with a real Raft log, engine and gRPC transport,
 * but without clients, transactions or a real PD.
 */
@NullMarked
package io.rutile.bench.raft;

import org.jspecify.annotations.NullMarked;
