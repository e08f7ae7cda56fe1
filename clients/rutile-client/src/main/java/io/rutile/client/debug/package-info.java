/** A client that tools use to call one running store. */
@NullMarked
package io.rutile.client.debug;

import org.jspecify.annotations.NullMarked;
