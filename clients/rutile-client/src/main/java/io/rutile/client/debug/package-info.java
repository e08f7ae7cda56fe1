/** How tools reach one running store. */
@NullMarked
package io.rutile.client.debug;

import org.jspecify.annotations.NullMarked;
