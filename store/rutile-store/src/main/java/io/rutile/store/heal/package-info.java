/**
 * Finds corrupt data and gets the affected replicas replaced. The store only reports them and
 * transfers their leadership away; PD decides whether a replica can safely be removed.
 */
@NullMarked
package io.rutile.store.heal;

import org.jspecify.annotations.NullMarked;
