/**
 * The raw and transactional clients of earlier releases. They delegate to the implementation of
 * {@code io.rutile.client.Rutile}, which replaces them. They have no {@code close} method, so they
 * send unary calls instead of opening streams.
 */
@NullMarked
package io.rutile.client.kv;

import org.jspecify.annotations.NullMarked;
