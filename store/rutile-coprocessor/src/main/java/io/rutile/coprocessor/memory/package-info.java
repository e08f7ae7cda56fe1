/** Keeps a request's buffers, batches and pages within the store's memory quota. */
@NullMarked
package io.rutile.coprocessor.memory;

import org.jspecify.annotations.NullMarked;
