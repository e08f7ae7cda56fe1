/** The gRPC service {@code cdcpb.ChangeData}, which TiCDC subscribes to. */
@NullMarked
package io.rutile.cdc.service;

import org.jspecify.annotations.NullMarked;
