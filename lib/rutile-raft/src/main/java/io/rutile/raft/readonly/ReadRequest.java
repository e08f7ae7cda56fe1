package io.rutile.raft.readonly;

import com.google.protobuf.ByteString;

/** A request for a read index by peer {@code from}. The context is returned with the response. */
public record ReadRequest(long from, ByteString context) {}
