/** Java Flight Recorder events. They cost almost nothing unless a recording is running. */
@NullMarked
package io.rutile.base.flight;

import org.jspecify.annotations.NullMarked;
