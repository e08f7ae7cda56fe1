/** Checks the architecture's layering rules against the compiled classes. */
package io.rutile.verify.layering;
