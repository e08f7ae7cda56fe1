package io.rutile.store.apply;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.KvEngine;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.RegionObserver;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.settings.StoreMetrics;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * What an apply worker works with.
 *
 * @param results takes a region's progress for the loop that owns its peer
 * @param resultsFlush sends what {@code results} took
 * @param listener takes what peers have to know besides
 * @param scan runs a look at all the data of a region away from the worker
 * @param install runs the replacement of a region's data away from the worker
 * @param imports files that entries name
 */
public record ApplyServices(
    KvEngine engine,
    RegionDirectory directory,
    List<RegionObserver> observers,
    Clock clock,
    StoreMetrics metrics,
    TxnHooks hooks,
    boolean rightDerive,
    BiConsumer<RegionHandle, ApplyResult> results,
    Runnable resultsFlush,
    ApplyListener listener,
    Consumer<Runnable> scan,
    Consumer<Runnable> install,
    ImportedFiles imports) {}
