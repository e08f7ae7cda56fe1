/** The filter that keeps schedulers from making a region's placement worse. Stateless. */
@NullMarked
package io.rutile.pd.schedule.filter;

import org.jspecify.annotations.NullMarked;
