package io.rutile.txn.gc;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.KvEngine;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The dependencies that the jobs on the GC thread share.
 *
 * @param remover deletes garbage, and queues a job's next step subject to the common write limit
 * @param stopped whether GC is paused or closed
 */
public record GcRuntime(
    KvEngine engine,
    SafePoints.Source safePoints,
    LocalRemover remover,
    CompactionScheduler compactions,
    GcMetrics metrics,
    Clock clock,
    Supplier<GcSettings> settings,
    BooleanSupplier stopped,
    BooleanSupplier closed) {}
