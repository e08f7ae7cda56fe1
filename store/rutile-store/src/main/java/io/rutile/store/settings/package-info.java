/** What a store is set to and what it measures. Settings are immutable; any thread counts. */
@NullMarked
package io.rutile.store.settings;

import org.jspecify.annotations.NullMarked;
