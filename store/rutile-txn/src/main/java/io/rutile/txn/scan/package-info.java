/**
 * Scans for many rows: of each key in a range the newest value at a timestamp, as {@code
 * io.rutile.txn.mvcc} finds it for one key, but shown where the engine has it instead of copied.
 */
@NullMarked
package io.rutile.txn.scan;

import org.jspecify.annotations.NullMarked;
