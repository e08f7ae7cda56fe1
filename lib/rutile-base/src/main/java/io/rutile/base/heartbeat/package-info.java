/** Extensions of TiKV's store heartbeat. */
@NullMarked
package io.rutile.base.heartbeat;

import org.jspecify.annotations.NullMarked;
