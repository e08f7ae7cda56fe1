/**
 * Operators: sequences of steps that PD asks a region's leader to execute. The cluster loop owns
 * the operators and their controller; steps are immutable. Invariant: a region has at most one
 * running operator.
 */
@NullMarked
package io.rutile.pd.schedule.operator;

import org.jspecify.annotations.NullMarked;
