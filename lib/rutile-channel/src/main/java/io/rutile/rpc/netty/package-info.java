/** Event loops, with the fastest transport of the machine, and why a server cannot listen. */
@NullMarked
package io.rutile.rpc.netty;

import org.jspecify.annotations.NullMarked;
