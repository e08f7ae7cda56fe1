package io.rutile.meta;

import io.rutile.proto.mvccpb.Event;
import java.util.List;

/**
 * Receives events in revision order, all events of one revision in one call. Called on the watch
 * thread: must not block.
 */
public interface WatchListener {
  /** Returns false if the watch has ended and needs no more events. */
  boolean onEvents(long revision, List<Event> events);

  /** Called when the watch has ended because it needs a revision that has been compacted. */
  void onCompacted(long compactRevision);
}
