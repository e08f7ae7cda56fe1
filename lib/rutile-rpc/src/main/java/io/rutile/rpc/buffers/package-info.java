/**
 * Counts the network buffers of a server's calls and connections, and ends calls and connections
 * when memory runs short.
 */
@NullMarked
package io.rutile.rpc.buffers;

import org.jspecify.annotations.NullMarked;
