/** What a store has to know of a cluster that others serve, TiKV's among them, before it joins. */
@NullMarked
package io.rutile.server.join;

import org.jspecify.annotations.NullMarked;
