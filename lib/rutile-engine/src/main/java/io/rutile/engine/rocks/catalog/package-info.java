/** What the engine knows about its SST files. */
@NullMarked
package io.rutile.engine.rocks.catalog;

import org.jspecify.annotations.NullMarked;
