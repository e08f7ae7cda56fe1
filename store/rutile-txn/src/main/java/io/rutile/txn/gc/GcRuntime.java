package io.rutile.txn.gc;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.KvEngine;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The dependencies shared by the jobs on the GC thread.
 *
 * @param remover deletes garbage, and schedules a job's next step under GC's write rate limit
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
