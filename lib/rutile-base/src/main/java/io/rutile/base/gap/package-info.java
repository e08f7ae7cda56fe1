/**
 * Records of log gaps: data changes that leave no commit record in the Raft log, so that no change
 * stream can deliver them. Stores and PD write the records; log backup, incremental backups and
 * watches read them.
 */
@NullMarked
package io.rutile.base.gap;

import org.jspecify.annotations.NullMarked;
