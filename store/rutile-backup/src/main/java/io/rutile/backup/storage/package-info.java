/**
 * Where backups lie: folders and buckets, behind one interface. Safe for use by any thread; every
 * call blocks until it is done.
 */
@NullMarked
package io.rutile.backup.storage;

import org.jspecify.annotations.NullMarked;
