/**
 * A store's process-level metrics: threads, engine, disk, settings and calls to PD. Except for
 * {@link io.rutile.server.metrics.PdMetrics}, they are collected on each scrape.
 */
@NullMarked
package io.rutile.server.metrics;

import org.jspecify.annotations.NullMarked;
