/** Drives a backup or a restore across the stores of a cluster, as BR does. */
@NullMarked
package io.rutile.backup.coordinator;

import org.jspecify.annotations.NullMarked;
