/**
 * The history of traffic by key range, for the dashboard's heat map.
 *
 * <p>It is bounded, kept only in the PD leader's memory, and discarded when the leader steps down.
 */
@NullMarked
package io.rutile.pd.heat;

import org.jspecify.annotations.NullMarked;
