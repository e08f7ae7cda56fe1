/** A store's settings and metrics. Settings are immutable, and metrics are thread-safe. */
@NullMarked
package io.rutile.store.settings;

import org.jspecify.annotations.NullMarked;
