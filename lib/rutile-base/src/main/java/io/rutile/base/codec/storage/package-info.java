/** The codecs that only servers need: stored keys, and readers and writers of records. */
@NullMarked
package io.rutile.base.codec.storage;

import org.jspecify.annotations.NullMarked;
