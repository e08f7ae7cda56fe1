/** What backups are compared with. */
@NullMarked
package io.rutile.bench.backup;

import org.jspecify.annotations.NullMarked;
