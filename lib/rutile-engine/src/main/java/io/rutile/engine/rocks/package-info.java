/**
 * The KV engine on RocksDB. Only this package and its subpackages depend on that library.
 *
 * <p>Threads: every class is thread-safe unless it says that one thread owns it. Calls block, and
 * pin a virtual thread's carrier. Invariant: no native object is used after it is freed, because
 * each use passes its owner's {@link io.rutile.engine.handle.UseGate}.
 */
@NullMarked
package io.rutile.engine.rocks;

import org.jspecify.annotations.NullMarked;
