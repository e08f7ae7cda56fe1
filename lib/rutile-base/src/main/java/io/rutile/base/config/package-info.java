/**
 * Maps TOML configuration files to trees of records and back: the syntax of sizes and durations,
 * validation, the sample file and online changes. The settings themselves belong to the modules,
 * which declare each with {@link io.rutile.base.config.Setting} next to the code that uses it. The
 * public types are immutable.
 */
@NullMarked
package io.rutile.base.config;

import org.jspecify.annotations.NullMarked;
