/** The dashboard as Chromium shows it. */
@NullMarked
package io.rutile.verify.dashboard;

import org.jspecify.annotations.NullMarked;
