/** Browser tests of the dashboard, in Chromium. */
@NullMarked
package io.rutile.verify.dashboard;

import org.jspecify.annotations.NullMarked;
