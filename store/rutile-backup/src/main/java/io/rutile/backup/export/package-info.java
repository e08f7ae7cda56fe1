/**
 * The store side of backups: exports a range at a timestamp as SST files that can be ingested
 * again. Each store writes the regions that it leads.
 */
@NullMarked
package io.rutile.backup.export;

import org.jspecify.annotations.NullMarked;
