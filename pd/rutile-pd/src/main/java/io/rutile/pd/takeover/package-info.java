/**
 * The cluster of a running PD of TiKV's becomes that of a new one of Rutile's. What the old one
 * keeps in its etcd is read and translated once, before the new one founds its store.
 */
@NullMarked
package io.rutile.pd.takeover;

import org.jspecify.annotations.NullMarked;
