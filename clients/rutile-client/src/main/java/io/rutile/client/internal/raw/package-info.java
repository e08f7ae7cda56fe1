/** RawKV operations on top of the router. */
@NullMarked
package io.rutile.client.internal.raw;

import org.jspecify.annotations.NullMarked;
