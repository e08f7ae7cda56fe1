/**
 * Resource usage of requests: the execution details in each response, from which TiDB builds {@code
 * EXPLAIN ANALYZE}, its slow log and request units, and the totals by statement for Top SQL. Owns
 * no thread. Time that a request spends off the CPU is not reported as processing time, unless the
 * request is too short to be worth measuring.
 */
@NullMarked
package io.rutile.txn.usage;

import org.jspecify.annotations.NullMarked;
