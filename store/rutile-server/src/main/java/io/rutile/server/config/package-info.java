/**
 * The configuration of a store, put together from the settings that its modules declare. Owns what
 * follows from the machine, and changes while running. Values are immutable; {@link
 * io.rutile.server.config.LiveConfig} holds the current one and is safe for use by any thread.
 */
@NullMarked
package io.rutile.server.config;

import org.jspecify.annotations.NullMarked;
