/**
 * Compatibility checks that a store runs before it joins a cluster, which may contain TiKV stores.
 */
@NullMarked
package io.rutile.server.join;

import org.jspecify.annotations.NullMarked;
