/**
 * The boundary between transactions and replication: commands do not depend on Raft, and Raft does
 * not depend on locks.
 */
@NullMarked
package io.rutile.region;

import org.jspecify.annotations.NullMarked;
