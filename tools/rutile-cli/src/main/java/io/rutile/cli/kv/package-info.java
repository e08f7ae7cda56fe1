/** {@code rutile kv}: reads, writes and watches keys from the shell, through the Java client. */
@NullMarked
package io.rutile.cli.kv;

import org.jspecify.annotations.NullMarked;
