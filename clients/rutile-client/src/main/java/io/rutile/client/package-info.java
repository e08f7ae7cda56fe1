/**
 * The client for applications: transactions, snapshots and raw keys on a Rutile or TiKV cluster.
 * Start with {@code Rutile.connect}.
 *
 * <p>This package is the whole API. No argument may be null unless it is marked {@code Nullable}.
 * Methods may block unless their names end in {@code Async}; those return at once, and complete
 * their futures on the executor of {@code ClientOptions}. Cancelling such a future does not stop
 * its request. A failed request throws an unchecked {@code RutileClientException}.
 */
@NullMarked
package io.rutile.client;

import org.jspecify.annotations.NullMarked;
