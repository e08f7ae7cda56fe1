/**
 * PD's HTTP API, with the paths and JSON field names of TiKV's PD. Handlers run on virtual threads.
 * They read one immutable {@code ClusterImage}, or make changes through the same calls as the gRPC
 * services.
 */
@NullMarked
package io.rutile.pd.http;

import org.jspecify.annotations.NullMarked;
