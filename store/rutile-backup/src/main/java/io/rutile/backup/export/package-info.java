/**
 * Backups: what a range held at a timestamp, as files that a store can take in again. Each store
 * writes the regions that it leads.
 */
@NullMarked
package io.rutile.backup.export;

import org.jspecify.annotations.NullMarked;
