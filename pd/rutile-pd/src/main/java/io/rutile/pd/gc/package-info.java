/**
 * GC safe points and barriers, which bound how far back transactions may read and which versions
 * may be removed. Virtual threads persist changes under one lock; reads come from the replicated
 * store. Invariants: neither safe point of a scope ever decreases, and the GC state API never
 * advances the GC safe point past the txn safe point.
 */
@NullMarked
package io.rutile.pd.gc;

import org.jspecify.annotations.NullMarked;
