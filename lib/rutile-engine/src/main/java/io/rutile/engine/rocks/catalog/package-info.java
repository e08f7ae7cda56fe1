/** Cached metadata of the engine's SST files. */
@NullMarked
package io.rutile.engine.rocks.catalog;

import org.jspecify.annotations.NullMarked;
