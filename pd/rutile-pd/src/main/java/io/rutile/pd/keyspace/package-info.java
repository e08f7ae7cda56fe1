/**
 * Keyspaces: named partitions of the key space for API V2. Virtual threads persist changes under
 * one lock; reads come from the replicated store. Invariant: the mapping between a name and an ID
 * never changes.
 */
@NullMarked
package io.rutile.pd.keyspace;

import org.jspecify.annotations.NullMarked;
