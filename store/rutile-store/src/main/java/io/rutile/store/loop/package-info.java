/**
 * The store's agents: store loops that own peers, the log writer, and what a store as a whole does
 * by turns, such as its reports to the placement driver. Each one's state belongs to the thread
 * that drives it.
 */
@NullMarked
package io.rutile.store.loop;

import org.jspecify.annotations.NullMarked;
