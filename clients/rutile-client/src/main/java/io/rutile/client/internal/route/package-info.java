/**
 * Routes a request to the right replica: the region cache, retries with backoff, and the splitting
 * of batches and scans by region. Nothing here blocks, except {@code RegionWalk}, {@code
 * Cluster.close} and the {@code await} methods of {@code Futures}. Futures complete on an event
 * loop or the timer thread, and fail with {@code RequestException}.
 */
@NullMarked
package io.rutile.client.internal.route;

import org.jspecify.annotations.NullMarked;
