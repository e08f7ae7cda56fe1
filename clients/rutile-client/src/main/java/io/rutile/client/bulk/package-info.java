/** How tools move whole ranges out of a cluster and into one. */
@NullMarked
package io.rutile.client.bulk;

import org.jspecify.annotations.NullMarked;
