/**
 * Access control by certificate name. {@link io.rutile.rpc.access.AccessControl} holds a server's
 * current policy, {@link io.rutile.rpc.access.RpcRights} says what each RPC requires, and a {@link
 * io.rutile.rpc.access.RequestFilter} keeps a tenant's requests within its keys.
 */
@NullMarked
package io.rutile.rpc.access;

import org.jspecify.annotations.NullMarked;
