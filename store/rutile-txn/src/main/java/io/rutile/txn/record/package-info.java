/**
 * The records of the lock and write CFs, byte for byte as TiKV writes them. Everything here is
 * immutable or owned by one caller, and does no I/O.
 *
 * <p>Invariant: decoding what {@code encode} produced gives an equal record. Fields are written in
 * a fixed order, which decoders rely on, since they stop at the first unknown field.
 */
@NullMarked
package io.rutile.txn.record;

import org.jspecify.annotations.NullMarked;
