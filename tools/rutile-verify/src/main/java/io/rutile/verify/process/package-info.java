/**
 * Real server processes on loopback, which tests start, kill and restart. They use free ports and
 * keep their data in the test's directory.
 */
@NullMarked
package io.rutile.verify.process;

import org.jspecify.annotations.NullMarked;
