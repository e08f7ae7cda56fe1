/**
 * A store's configuration, assembled from the settings that its modules declare. This package
 * derives defaults from the machine and applies online changes. Values are immutable; {@link
 * io.rutile.server.config.LiveConfig} holds the current one and is thread-safe.
 */
@NullMarked
package io.rutile.server.config;

import org.jspecify.annotations.NullMarked;
