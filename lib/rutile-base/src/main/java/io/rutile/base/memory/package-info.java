/** Memory budgets and quotas, and off-heap memory access. */
@NullMarked
package io.rutile.base.memory;

import org.jspecify.annotations.NullMarked;
