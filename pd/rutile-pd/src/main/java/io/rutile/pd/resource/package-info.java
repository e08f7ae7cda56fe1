/**
 * Resource groups, which limit the request units that each group of users may consume. Settings are
 * replicated. Token buckets and statistics exist only on the leader, and reset with each term.
 */
@NullMarked
package io.rutile.pd.resource;

import org.jspecify.annotations.NullMarked;
