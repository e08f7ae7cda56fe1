package io.rutile.pd.cluster;

import io.rutile.pd.core.RegionStorage;
import io.rutile.pd.schedule.hot.HotHistory;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.tso.TsoMetrics;
import java.util.function.Supplier;

/**
 * What a member keeps beside the replicated store, for itself.
 *
 * @param regions the region map; used by one leadership at a time
 * @param hotHistory what was hot while it led
 * @param operators what became of operators
 * @param timestamps what happened to timestamps
 */
public record LocalRecords(
    Supplier<RegionStorage> regions,
    HotHistory hotHistory,
    OperatorJournal operators,
    TsoMetrics timestamps) {}
