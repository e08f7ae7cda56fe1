/**
 * PD membership and leadership: a member's identity, files and leader terms. One virtual thread
 * starts and ends leader sessions, in order; other threads read the session that it published.
 */
@NullMarked
package io.rutile.pd.member;

import org.jspecify.annotations.NullMarked;
