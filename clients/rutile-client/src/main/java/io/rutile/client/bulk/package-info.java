/** The store RPCs that backup and restore tools use. */
@NullMarked
package io.rutile.client.bulk;

import org.jspecify.annotations.NullMarked;
