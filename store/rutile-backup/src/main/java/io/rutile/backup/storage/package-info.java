/**
 * External storage for backups: directories and buckets behind one interface. Thread-safe; every
 * call blocks.
 */
@NullMarked
package io.rutile.backup.storage;

import org.jspecify.annotations.NullMarked;
