/**
 * Garbage collection: removes data that no reader can see any more, and destroys whole ranges on
 * request. Blocking engine work runs on the GC thread, {@code gc-worker-0}, and on the {@code
 * gc-task} pool. Invariant: no version that a reader at or above the safe point can see is removed.
 *
 * <ol>
 *   <li>{@code GcWorker} polls the safe point and starts a GC round.
 *   <li>{@code VersionFilter} drops old versions during compactions, and passes the keys whose
 *       garbage it cannot drop to {@code ReportedRows}.
 *   <li>{@code LocalGc} visits the regions that {@code SurveySchedule} picks. It counts their
 *       garbage ({@code VersionSurvey}), deletes it ({@code VersionSweep}) and compacts them.
 *   <li>{@code LocalRemover} writes all those deletions, without Raft.
 * </ol>
 *
 * <p>Other jobs share the GC thread through {@code GcRuntime}: {@code raw.RawCollector} and {@code
 * raw.RawExpiry} for RawKV in API V2, and the one-time {@code upgrade.OrphanSweep}.
 */
@NullMarked
package io.rutile.txn.gc;

import org.jspecify.annotations.NullMarked;
