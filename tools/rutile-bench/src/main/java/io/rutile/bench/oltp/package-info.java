/** {@code rutile bench oltp}: the requests that TiDB sends for sysbench, and what they cost. */
@NullMarked
package io.rutile.bench.oltp;

import org.jspecify.annotations.NullMarked;
