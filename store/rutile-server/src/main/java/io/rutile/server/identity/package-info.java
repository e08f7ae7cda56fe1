/**
 * Checks a store's identity against its data directory, and its compatibility with the cluster. The
 * cluster's records are kept in PD's key-value store, so the checks work with any PD that has the
 * etcd API.
 */
@NullMarked
package io.rutile.server.identity;

import org.jspecify.annotations.NullMarked;
