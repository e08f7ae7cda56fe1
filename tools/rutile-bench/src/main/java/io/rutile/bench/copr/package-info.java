/** How fast pushed-down queries run over stored rows, beside the storage engine's own iteration. */
@NullMarked
package io.rutile.bench.copr;

import org.jspecify.annotations.NullMarked;
