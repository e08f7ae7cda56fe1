package io.rutile.server.service;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.txn.request.InlineLoop;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the services of one store share. Immutable.
 *
 * @param cluster refuses requests for other clusters
 * @param eventLoop gives the loop of the connection that is being read, which also encodes the
 *     responses that other threads finish
 * @param clock time for durations and delays
 * @param transportLoad CPU use of the transport's threads in percent of one core
 * @param health health feedback
 * @param healthFeedbackInterval how often a stream carries health feedback
 * @param delays runs the answers that a client asked to get late
 * @param metrics counts and times requests
 * @param memory limits what requests and responses under way hold
 * @param streams those that clients keep open
 * @param inlineLoop gives the calling event loop, or null if requests must run on the pools
 */
record ServiceContext(
    ClusterGuard cluster,
    Supplier<Executor> eventLoop,
    Clock clock,
    LongSupplier transportLoad,
    HealthReporter health,
    Duration healthFeedbackInterval,
    Timers delays,
    RpcMetrics metrics,
    MemoryQuota memory,
    OpenStreams streams,
    Supplier<@Nullable InlineLoop> inlineLoop) {}
