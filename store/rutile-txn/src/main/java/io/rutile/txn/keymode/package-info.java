/**
 * API versions and key modes. Stateless. Some transactional requests, such as Commit, are checked
 * only for their API version.
 */
@NullMarked
package io.rutile.txn.keymode;

import org.jspecify.annotations.NullMarked;
