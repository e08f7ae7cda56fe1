/**
 * Hooks for components that observe regions: CDC, the deadlock detector and transaction state.
 * Observers run on the thread that produces the event, and must return immediately.
 */
@NullMarked
package io.rutile.region.observe;

import org.jspecify.annotations.NullMarked;
