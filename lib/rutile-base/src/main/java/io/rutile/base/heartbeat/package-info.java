/** What stores tell PD beyond TiKV's protocol. */
@NullMarked
package io.rutile.base.heartbeat;

import org.jspecify.annotations.NullMarked;
