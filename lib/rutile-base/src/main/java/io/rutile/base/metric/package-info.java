/**
 * Metrics under TiKV's exact names. The registry is passed in, never global. Any thread can update
 * a value cheaply; callers look up the labels once and cache the child.
 */
@NullMarked
package io.rutile.base.metric;

import org.jspecify.annotations.NullMarked;
