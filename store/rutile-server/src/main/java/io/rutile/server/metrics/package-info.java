/**
 * What a store says of itself on its metrics page beside what its parts count: threads, engine and
 * disk, settings. Read when the page is asked for; nothing here runs otherwise.
 */
@NullMarked
package io.rutile.server.metrics;

import org.jspecify.annotations.NullMarked;
