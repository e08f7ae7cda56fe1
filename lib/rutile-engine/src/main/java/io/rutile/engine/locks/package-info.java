/**
 * What is known of the lock family without asking the engine: where it holds nothing. Each engine
 * keeps one index, in the only place where it changes its data.
 */
@NullMarked
package io.rutile.engine.locks;

import org.jspecify.annotations.NullMarked;
