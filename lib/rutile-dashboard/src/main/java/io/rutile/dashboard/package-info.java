/**
 * The web dashboard for a cluster or a single store.
 *
 * <p>PD and stores serve the same static files. The page fetches its data as JSON, and only from
 * the server that it was loaded from.
 */
@NullMarked
package io.rutile.dashboard;

import org.jspecify.annotations.NullMarked;
