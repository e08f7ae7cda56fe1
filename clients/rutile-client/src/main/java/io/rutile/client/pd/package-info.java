/**
 * The client of the Placement Driver. {@code LeaderTracker} finds and follows the leader, and
 * {@code TimestampBatcher} batches TSO requests. Every method may be called by any thread, and only
 * {@code GrpcPdClient.connect} and {@code PdClient.await} block. Callbacks run on an RPC thread and
 * must not block.
 */
@NullMarked
package io.rutile.client.pd;

import org.jspecify.annotations.NullMarked;
