/**
 * The block reader: long scans that decode RocksDB's cached data blocks through raw addresses and
 * merge the levels themselves. Whatever it does not understand falls back to RocksDB's iterator.
 * {@code docs/internals/unsafe-code.md} lists what it relies on and what guards each assumption.
 */
@NullMarked
package io.rutile.engine.rocks.scan;

import org.jspecify.annotations.NullMarked;
