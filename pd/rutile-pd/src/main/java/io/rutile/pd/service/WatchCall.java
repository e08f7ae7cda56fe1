package io.rutile.pd.service;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.meta.MetaStore;
import io.rutile.meta.WatchHandle;
import io.rutile.meta.WatchListener;
import io.rutile.meta.WatchSpec;
import io.rutile.proto.mvccpb.Event;
import io.rutile.rpc.server.ResponseQueue;
import java.util.List;

/** Streams one watch of the replicated store to a client. Events arrive on the watch thread. */
final class WatchCall<R extends MessageLite> implements WatchListener {
  private static final Status TOO_SLOW =
      Status.UNAVAILABLE.withDescription("the watcher has fallen behind; resume the watch");

  /** Builds the watch responses of one protocol. */
  interface Encoder<R> {
    R onEvents(long revision, List<Event> events);

    R onCompacted(long compactRevision);
  }

  private final ResponseQueue<R> queue;
  private final Encoder<R> encoder;

  private WatchCall(ResponseQueue<R> queue, Encoder<R> encoder) {
    this.queue = queue;
    this.encoder = encoder;
  }

  /** Watches until the client disconnects or falls too far behind. */
  static <R extends MessageLite> void start(
      MetaStore store, WatchSpec spec, StreamObserver<R> observer, Encoder<R> encoder) {
    start(store, spec, observer, encoder, List.of());
  }

  /** Sends the {@code initial} responses first, under the same limits as events. */
  static <R extends MessageLite> void start(
      MetaStore store,
      WatchSpec spec,
      StreamObserver<R> observer,
      Encoder<R> encoder,
      List<R> initial) {
    ServerCallStreamObserver<R> out = (ServerCallStreamObserver<R>) observer;
    ResponseQueue<R> queue = new ResponseQueue<>(out, TOO_SLOW);
    initial.forEach(queue::offer);
    WatchHandle handle = store.watch(spec, new WatchCall<>(queue, encoder));
    queue.whenClosed(handle::close);
  }

  @Override
  public boolean onEvents(long revision, List<Event> events) {
    return queue.offer(encoder.onEvents(revision, events));
  }

  @Override
  public void onCompacted(long compactRevision) {
    queue.offer(encoder.onCompacted(compactRevision));
    queue.complete();
  }
}
