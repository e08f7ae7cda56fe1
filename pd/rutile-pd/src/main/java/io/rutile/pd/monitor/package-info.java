/**
 * Diagnoses problems in the cluster and records its history, for the dashboard.
 *
 * <p>It only observes. Store states in PD's API and all scheduling still follow heartbeats, as in
 * TiKV's PD, so a wrong finding can never move data.
 */
@NullMarked
package io.rutile.pd.monitor;

import org.jspecify.annotations.NullMarked;
