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
 * The dependencies of an apply worker.
 *
 * @param results buffers a region's progress for the loop that owns its peer
 * @param resultsFlush sends the buffered results
 * @param listener receives all other events for peers
 * @param scan runs a region scan on another thread
 * @param install replaces a region's data, or ingests SSTs, on another thread
 * @param imports the SSTs that entries refer to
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
