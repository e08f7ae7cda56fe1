/**
 * The block reader: long scans that decode RocksDB's cached data blocks through raw addresses and
 * merge the levels themselves. On anything unsupported, a scan falls back to RocksDB's iterator.
 * {@code docs/internals/unsafe-code.md} lists the reader's assumptions and what guards each.
 */
@NullMarked
package io.rutile.engine.rocks.scan;

import org.jspecify.annotations.NullMarked;
