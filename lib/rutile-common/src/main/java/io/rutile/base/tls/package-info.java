/** TLS settings. The TLS implementation is in {@code rutile-channel}. */
@NullMarked
package io.rutile.base.tls;

import org.jspecify.annotations.NullMarked;
