/** Limits on the concurrency and the memory of backup and import work. Waits use the clock. */
@NullMarked
package io.rutile.backup.limit;

import org.jspecify.annotations.NullMarked;
