/**
 * Lifetime management for resources that several threads use and one closes. Invariant: a resource
 * is freed exactly once, and only while it is not in use.
 */
@NullMarked
package io.rutile.engine.handle;

import org.jspecify.annotations.NullMarked;
