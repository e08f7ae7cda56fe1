/** PD's configuration: immutable records with PD's own keys, defaults and units. */
@NullMarked
package io.rutile.pd.config;

import org.jspecify.annotations.NullMarked;
