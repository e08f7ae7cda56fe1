/** How a request's buffers, batches and pages are kept within the store's memory quota. */
@NullMarked
package io.rutile.coprocessor.memory;

import org.jspecify.annotations.NullMarked;
