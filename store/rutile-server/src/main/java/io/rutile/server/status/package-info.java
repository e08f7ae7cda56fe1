/**
 * A store's HTTP status port, for operators, dashboards and Prometheus.
 *
 * <p>Handlers run on virtual threads and may block. They read state that other threads publish, and
 * own only the profile that may be running.
 */
@NullMarked
package io.rutile.server.status;

import org.jspecify.annotations.NullMarked;
