/**
 * Takeover of a running cluster from TiKV's PD. The old PD's etcd data is read and translated once,
 * before the new member creates its store.
 */
@NullMarked
package io.rutile.pd.takeover;

import org.jspecify.annotations.NullMarked;
