/**
 * Hot peer and store load statistics, as moving averages over recent heartbeats. The cluster loop
 * owns all mutable state here except {@code HotHistory}; {@code Load} and {@code HotPeer} are
 * immutable.
 */
@NullMarked
package io.rutile.pd.schedule.hot;

import org.jspecify.annotations.NullMarked;
