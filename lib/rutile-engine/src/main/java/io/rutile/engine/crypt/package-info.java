/** Encryption at rest: keys, and files that only who has them can read. */
@NullMarked
package io.rutile.engine.crypt;

import org.jspecify.annotations.NullMarked;
