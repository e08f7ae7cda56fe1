/**
 * A store's process-level metrics: threads, engine, disk and settings. They are collected on each
 * scrape, and nothing here runs in between.
 */
@NullMarked
package io.rutile.server.metrics;

import org.jspecify.annotations.NullMarked;
