/**
 * The Placement Driver, which allocates timestamps, tracks regions and stores, and schedules
 * replicas. This package only wires together the components in its subpackages.
 */
@NullMarked
package io.rutile.pd;

import org.jspecify.annotations.NullMarked;
