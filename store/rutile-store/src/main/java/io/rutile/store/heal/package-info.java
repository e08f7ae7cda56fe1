/**
 * Finds corrupt data and gets the affected replicas replaced. The store only reports them and moves
 * their leaders away; PD decides whether a replica can be spared.
 */
@NullMarked
package io.rutile.store.heal;

import org.jspecify.annotations.NullMarked;
