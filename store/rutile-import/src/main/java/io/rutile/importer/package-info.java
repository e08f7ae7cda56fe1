/**
 * SST import: files that clients send or have the store download, and that a region then ingests.
 * It serves {@code ADD INDEX}, {@code IMPORT INTO}, Lightning and BR's restore.
 */
@NullMarked
package io.rutile.importer;

import org.jspecify.annotations.NullMarked;
