/**
 * The client side of gRPC: pooled channels with the keepalive and window settings of TiKV's
 * clients. Channels are thread-safe.
 */
@NullMarked
package io.rutile.rpc.channel;

import org.jspecify.annotations.NullMarked;
