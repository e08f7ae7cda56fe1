/** A soak test on real processes: with constant live data, resource use must not grow with time. */
package io.rutile.verify.soak;
