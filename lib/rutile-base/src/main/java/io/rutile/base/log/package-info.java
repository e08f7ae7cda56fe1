/**
 * The logging backend: TiKV's line format or JSON, written to standard error or to a file that
 * rotates by size. All other code logs through slf4j. A process calls {@link
 * io.rutile.base.log.Logging#start} once; libraries never do.
 */
@NullMarked
package io.rutile.base.log;

import org.jspecify.annotations.NullMarked;
