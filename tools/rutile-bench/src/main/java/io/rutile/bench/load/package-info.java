/**
 * The load tool behind {@code rutile bench}. It runs a closed-loop load against a cluster and two
 * baselines (a bare gRPC echo of the same messages, and a bare storage engine), so that results can
 * be read as ratios on any machine.
 *
 * <p>Threads: the load's workers run on the channels' event loops and never block; the engine
 * baseline has its own threads. The tool measures real time, so it reads the system clock.
 */
@NullMarked
package io.rutile.bench.load;

import org.jspecify.annotations.NullMarked;
