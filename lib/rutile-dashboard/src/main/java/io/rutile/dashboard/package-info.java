/**
 * The page that shows a cluster, or one store, to people.
 *
 * <p>Owns the static files, which PD and stores serve alike. What the page shows it reads as JSON
 * from the server that it came from, and from nowhere else.
 */
@NullMarked
package io.rutile.dashboard;

import org.jspecify.annotations.NullMarked;
