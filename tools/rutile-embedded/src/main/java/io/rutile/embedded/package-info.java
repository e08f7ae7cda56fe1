/** A cluster of PD and stores inside a Java process, for the tests of programs that use TiKV. */
@NullMarked
package io.rutile.embedded;

import org.jspecify.annotations.NullMarked;
