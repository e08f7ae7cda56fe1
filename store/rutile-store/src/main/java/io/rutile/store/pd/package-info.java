/**
 * The store's side of PD: heartbeats, and the non-blocking {@link io.rutile.store.pd.PdGateway}.
 */
@NullMarked
package io.rutile.store.pd;

import org.jspecify.annotations.NullMarked;
