/**
 * Records of changes that leave no commit record in the Raft log, so that no stream can deliver
 * them. Stores and PD write them. Log backup, incremental backups and watches read them.
 */
@NullMarked
package io.rutile.base.gap;

import org.jspecify.annotations.NullMarked;
