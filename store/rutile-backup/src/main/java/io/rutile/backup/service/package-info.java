/** The gRPC services {@code backup.Backup} and {@code logbackup.LogBackup}, as BR calls them. */
@NullMarked
package io.rutile.backup.service;

import org.jspecify.annotations.NullMarked;
