/** A sorted map whose states can be kept: what engines in memory and the index of locks are on. */
@NullMarked
package io.rutile.engine.tree;

import org.jspecify.annotations.NullMarked;
