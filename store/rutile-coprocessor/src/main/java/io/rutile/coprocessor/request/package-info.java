/** Decodes, validates and runs coprocessor requests. */
@NullMarked
package io.rutile.coprocessor.request;

import org.jspecify.annotations.NullMarked;
