/** Counts the network buffers of a server's calls and connections, and evicts their holders. */
@NullMarked
package io.rutile.rpc.buffers;

import org.jspecify.annotations.NullMarked;
