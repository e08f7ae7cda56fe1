/** TLS contexts built from PEM files, which are reloaded when they change. */
@NullMarked
package io.rutile.rpc.tls;

import org.jspecify.annotations.NullMarked;
