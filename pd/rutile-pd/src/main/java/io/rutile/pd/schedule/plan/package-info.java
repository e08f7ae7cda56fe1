/**
 * The input ({@code Planning}) and output ({@code Proposal}) of checkers and schedulers, and the
 * store filters that they share. The values last for one iteration of the cluster loop.
 */
@NullMarked
package io.rutile.pd.schedule.plan;

import org.jspecify.annotations.NullMarked;
