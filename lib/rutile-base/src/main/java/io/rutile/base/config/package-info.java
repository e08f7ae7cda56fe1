/**
 * Configuration: a TOML file becomes a tree of records, and back. Owns the syntax of sizes and
 * durations, the checks of a file, the sample file and changes while running. What the settings are
 * and mean belongs to the modules, which declare each by {@link io.rutile.base.config.Setting}
 * beside the code that uses it. Everything here is immutable.
 */
@NullMarked
package io.rutile.base.config;

import org.jspecify.annotations.NullMarked;
