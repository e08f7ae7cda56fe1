/**
 * The {@code diagnosticspb} service of stores and PD: log search and machine information. Calls run
 * on the server's virtual threads and read files on demand.
 */
@NullMarked
package io.rutile.rpc.diagnostics;

import org.jspecify.annotations.NullMarked;
