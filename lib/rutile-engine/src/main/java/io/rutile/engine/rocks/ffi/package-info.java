/**
 * Access to RocksDB's native library beyond its Java API: loading, symbol lookup, calls into the C
 * API, patched C++ vtables and upcalls. A mistake here crashes the process; read {@code
 * docs/internals/unsafe-code.md} before changing it or upgrading RocksDB.
 */
@NullMarked
package io.rutile.engine.rocks.ffi;

import org.jspecify.annotations.NullMarked;
