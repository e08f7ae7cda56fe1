package io.rutile.raft.readonly;

import com.google.protobuf.ByteString;

/**
 * A peer's request for a read index.
 *
 * @param from the ID of the requesting peer
 * @param context the context that is returned with the response
 */
public record ReadRequest(long from, ByteString context) {}
