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
 * The context shared by a store's services. Immutable.
 *
 * @param cluster rejects requests for other clusters
 * @param eventLoop supplies the loop of the connection being read, which also encodes the responses
 *     that other threads complete
 * @param transportLoad CPU use of the transport's threads, in percent of one core
 * @param healthFeedbackInterval how often a stream carries health feedback
 * @param delays schedules the responses that a client asked to be delayed
 * @param memory limits the memory of requests and responses in flight
 * @param streams the registry of long-lived streams
 * @param inlineLoop supplies the calling event loop, or null if requests must run on the pools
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
