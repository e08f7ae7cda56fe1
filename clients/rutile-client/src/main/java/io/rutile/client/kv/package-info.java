/**
 * The raw and transactional clients of earlier releases, as forwarders to the implementation of
 * {@code io.rutile.client.Rutile}, which replaces them. Having no {@code close}, they send unary
 * calls instead of opening streams.
 */
@NullMarked
package io.rutile.client.kv;

import org.jspecify.annotations.NullMarked;
