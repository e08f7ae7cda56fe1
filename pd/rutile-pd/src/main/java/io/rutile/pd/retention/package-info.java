/** GC without TiDB: the PD leader acts as a client of its own cluster to resolve old locks. */
@NullMarked
package io.rutile.pd.retention;

import org.jspecify.annotations.NullMarked;
