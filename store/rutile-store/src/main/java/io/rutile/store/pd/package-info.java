/**
 * The placement driver as a store sees it: region reports, and the way there, {@link
 * io.rutile.store.pd.PdGateway}, which never blocks.
 */
@NullMarked
package io.rutile.store.pd;

import org.jspecify.annotations.NullMarked;
