/**
 * MVCC range scans. They find the same versions as the point reads in {@code io.rutile.txn.mvcc},
 * but return rows in place instead of copying them.
 */
@NullMarked
package io.rutile.txn.scan;

import org.jspecify.annotations.NullMarked;
