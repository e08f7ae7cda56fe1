/**
 * Checks that a store is who its data directory says, and that it fits its cluster. The evidence is
 * kept in PD's key-value store, so the checks work with any PD that has the etcd API.
 */
@NullMarked
package io.rutile.server.identity;

import org.jspecify.annotations.NullMarked;
