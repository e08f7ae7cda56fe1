/** Requests of the coprocessor service: how they are read, refused, run and answered. */
@NullMarked
package io.rutile.coprocessor.request;

import org.jspecify.annotations.NullMarked;
