/** Carries one request to one store, on a shared stream or as a unary call. Nothing is retried. */
@NullMarked
package io.rutile.client.internal.rpc;

import org.jspecify.annotations.NullMarked;
