/**
 * Golden scripts: one request per line, with the expected response below it. The scripts contain
 * only requests, so they can run against any implementation. Run with {@code -Drewrite=true} to
 * update the responses.
 */
@NullMarked
package io.rutile.txn.golden;

import org.jspecify.annotations.NullMarked;
