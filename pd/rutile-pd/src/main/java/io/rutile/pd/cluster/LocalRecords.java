package io.rutile.pd.cluster;

import io.rutile.pd.core.RegionStorage;
import io.rutile.pd.schedule.hot.HotHistory;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.tso.TsoMetrics;
import java.util.function.Supplier;

/**
 * A member's local state, which is not replicated.
 *
 * @param regions the region map; used by one leader term at a time
 * @param hotHistory the hot regions recorded while this member was the leader
 * @param operators the outcomes of operators
 * @param timestamps TSO metrics
 */
public record LocalRecords(
    Supplier<RegionStorage> regions,
    HotHistory hotHistory,
    OperatorJournal operators,
    TsoMetrics timestamps) {}
