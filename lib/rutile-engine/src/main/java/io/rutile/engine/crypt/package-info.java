/** Encryption at rest: key management and encrypted files. */
@NullMarked
package io.rutile.engine.crypt;

import org.jspecify.annotations.NullMarked;
