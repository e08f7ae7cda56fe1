/**
 * Log backup for point-in-time recovery (PITR), in the formats of TiKV and BR.
 *
 * <p>One invariant holds it together: <b>a checkpoint never passes a change that is not durably in
 * the log.</b> When that can no longer be guaranteed, the task is paused with an error.
 *
 * <p>On each store, {@link io.rutile.backup.log.LogBackup} observes applied writes. A {@code
 * TaskWatcher} holds GC at the checkpoint and runs one {@code LogSession} per task, whose jobs are:
 *
 * <ul>
 *   <li>{@code InitialScanner}: catches a region up from its checkpoint;
 *   <li>{@code LogFlusher}: uploads buffered changes, then moves region checkpoints;
 *   <li>{@code LockSweeper}: resolves abandoned locks that hold the resolved ts back;
 *   <li>{@code CheckpointAdvancer}: publishes the lowest region checkpoint of the cluster.
 * </ul>
 *
 * <p>Writes that the log cannot express, such as SST ingests, go through {@link
 * io.rutile.backup.log.GapRecorder}, so that a restore across them is refused.
 *
 * <p>Tools use {@link io.rutile.backup.log.LogAdmin} for tasks, {@link
 * io.rutile.backup.log.LogArchive} to read a log and {@link io.rutile.backup.log.LogTruncation} to
 * shorten it. {@link io.rutile.backup.log.LogApply} is the store side of a restore.
 */
@NullMarked
package io.rutile.backup.log;

import org.jspecify.annotations.NullMarked;
