/**
 * The client's half of Percolator: snapshot reads, the write buffer, pessimistic locks, commits and
 * lock resolution. Nothing here blocks. Arrays must not change after they are passed in.
 */
@NullMarked
package io.rutile.client.internal.txn;

import org.jspecify.annotations.NullMarked;
