/** What a move would do to a region's placement. Stateless. */
@NullMarked
package io.rutile.pd.schedule.filter;

import org.jspecify.annotations.NullMarked;
