/**
 * The service {@code diagnosticspb}, the same on a store and on PD: search in this process's log
 * files, and what machine it runs on. Stateless; calls run on the server's virtual threads and read
 * files as they go.
 */
@NullMarked
package io.rutile.rpc.diagnostics;

import org.jspecify.annotations.NullMarked;
