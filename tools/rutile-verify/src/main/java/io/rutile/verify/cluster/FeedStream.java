package io.rutile.verify.cluster;

import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import org.jspecify.annotations.Nullable;

/** A client's CDC stream to one store. No method blocks. */
interface FeedStream {
  /** Sends a request, which is dropped if the stream is broken. */
  void request(ChangeDataRequest request);

  /** Returns the next message, or null if none has arrived. */
  @Nullable ChangeDataEvent poll();

  boolean isBroken();

  void close();
}
