/**
 * Backup and restore of a whole cluster or key range, as a library: {@link
 * io.rutile.backup.coordinator.BackupCoordinator}, {@link
 * io.rutile.backup.coordinator.RestoreCoordinator} and {@link
 * io.rutile.backup.coordinator.BackupVerifier}. The stores move the data; a coordinator plans,
 * retries and verifies. The files are in BR's format.
 */
@NullMarked
package io.rutile.backup.coordinator;

import org.jspecify.annotations.NullMarked;
