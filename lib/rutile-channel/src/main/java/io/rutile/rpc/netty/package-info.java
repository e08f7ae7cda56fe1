/** Netty plumbing: event loops on the fastest available transport, and buffer allocators. */
@NullMarked
package io.rutile.rpc.netty;

import org.jspecify.annotations.NullMarked;
