package io.rutile.meta;

import io.rutile.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The watches of one member. A watch that starts in the past first gets its past in one go, on the
 * thread that also brings the future, so that nothing is missed or doubled between the two.
 *
 * <p>Owned by: the store's thread.
 */
final class WatchRegistry {
  private record Watch(WatchSpec spec, WatchListener listener) {}

  private final Map<WatchListener, Watch> watches = new LinkedHashMap<>();

  /** Registers and replays. */
  void add(WatchSpec spec, WatchListener listener, MvccState state) {
    if (spec.startRevision() > 0 && spec.startRevision() < state.compactRevision()) {
      listener.compacted(state.compactRevision());
      return;
    }
    if (spec.startRevision() > 0 && spec.startRevision() <= state.revision()) {
      state.replay(spec, spec.startRevision(), change -> deliver(spec, listener, change));
    }
    watches.put(listener, new Watch(spec, listener));
  }

  void remove(WatchListener listener) {
    watches.remove(listener);
  }

  void publish(MvccState.Change change) {
    for (Watch watch : List.copyOf(watches.values())) {
      if (change.revision() >= watch.spec.startRevision()) {
        deliver(watch.spec, watch.listener, change);
      }
    }
  }

  private static boolean deliver(WatchSpec spec, WatchListener listener, MvccState.Change change) {
    List<Event> matching = new ArrayList<>();
    for (Event event : change.events()) {
      if (KeyRanges.contains(spec.key(), spec.rangeEnd(), event.getKv().getKey())) {
        matching.add(spec.previousValues() ? event : event.toBuilder().clearPrevKv().build());
      }
    }
    return matching.isEmpty() || listener.events(change.revision(), matching);
  }

  /**
   * After the whole state was replaced by a snapshot: watches get what the snapshot holds beyond
   * what they have seen.
   */
  void catchUp(long seenRevision, MvccState state) {
    for (Watch watch : List.copyOf(watches.values())) {
      long from = Math.max(seenRevision + 1, watch.spec.startRevision());
      if (from < state.compactRevision()) {
        watches.remove(watch.listener);
        watch.listener.compacted(state.compactRevision());
        continue;
      }
      state.replay(watch.spec, from, change -> deliver(watch.spec, watch.listener, change));
    }
  }
}
