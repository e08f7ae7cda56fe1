package io.rutile.pd.cluster;

import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the progress of stores that are being filled, rebalanced, removed or repaired. Speed is
 * averaged over ten minutes, so that one large region does not skew the estimate. A store that has
 * finished is no longer listed.
 *
 * <p>Only the housekeeping thread calls {@link #update}; the other methods read the published
 * result.
 */
public final class StoreProgress {
  static final long SAMPLE_NANOS = 10_000_000_000L;

  /** Ten minutes of samples. */
  static final int MAX_SAMPLES = 61;

  private final Map<Long, Tracker> trackers = new HashMap<>();

  /**
   * The target size in MiB of each new store, from the latest rebalance estimate. Unlike an even
   * share of the data, it accounts for zones.
   */
  private final Map<Long, Double> targetSizesMib = new HashMap<>();

  private volatile Map<Long, Progress> published = Map.of();

  /** The operation in progress on a store. The labels match TiKV's PD. */
  public enum Action {
    PREPARING("preparing"),
    REMOVING("removing"),
    /** The store is down and its replicas are being replaced. TiKV's PD has no such action. */
    REPAIRING("repairing"),
    /** The store is receiving replicas in a rebalance. TiKV's PD has no such action. */
    BALANCING("balancing");

    private final String label;

    Action(String label) {
      this.label = label;
    }

    public String label() {
      return label;
    }
  }

  /**
   * The progress of one store, or the average of several.
   *
   * @param done the completed fraction, from 0 to 1
   * @param leftSeconds the estimated remaining time, or {@link Double#MAX_VALUE} while the speed is
   *     zero
   */
  public record Progress(Action action, double done, double mibPerSecond, double leftSeconds) {}

  /**
   * An observation of a store that is gaining or losing data.
   *
   * @param sizeMib the store's current size
   * @param shareMib the target size of a receiving store
   */
  record Observation(long storeId, Action action, double sizeMib, double shareMib) {}

  private record Sample(long nanos, double doneMib) {}

  /** The history of one store's current action. */
  private static final class Tracker {
    private final Action action;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private final double startMib;
    private double totalMib;

    Tracker(Observation first) {
      this.action = first.action;
      this.startMib = first.sizeMib;
    }

    Progress advance(Observation observation, long nowNanos) {
      totalMib =
          switch (action) {
            case PREPARING -> observation.shareMib;
            case BALANCING -> Math.max(0, observation.shareMib - startMib);
            // Regions grow, and a new PD leader learns their sizes only as they report.
            case REMOVING, REPAIRING -> Math.max(totalMib, observation.sizeMib);
          };
      double moved =
          switch (action) {
            case PREPARING -> observation.sizeMib;
            case BALANCING -> observation.sizeMib - startMib;
            case REMOVING, REPAIRING -> totalMib - observation.sizeMib;
          };
      double done = Math.clamp(moved, 0, totalMib);
      if (samples.isEmpty() || nowNanos - samples.getLast().nanos >= SAMPLE_NANOS) {
        samples.addLast(new Sample(nowNanos, done));
        if (samples.size() > MAX_SAMPLES) {
          samples.removeFirst();
        }
      }
      if (totalMib == 0 || (action == Action.PREPARING && done == totalMib)) {
        return new Progress(action, 1, 0, 0);
      }
      Sample first = samples.getFirst();
      double seconds = (samples.getLast().nanos - first.nanos) / 1e9;
      double speed =
          seconds == 0 ? 0 : Math.max(0, samples.getLast().doneMib - first.doneMib) / seconds;
      double remaining = totalMib - done;
      return new Progress(
          action, done / totalMib, speed, speed == 0 ? Double.MAX_VALUE : remaining / speed);
    }
  }

  /**
   * @param rebalancedMib the expected final size of each store that a rebalance is filling
   */
  public void update(ClusterImage image, Map<Long, Double> rebalancedMib) {
    List<Observation> observations = new ArrayList<>();
    double share = StoreRegistry.shareMib(image);
    for (StoreInfo store : image.liveStores()) {
      double size = image.regions().onStore(store.id()).regionSizeMib();
      Double expectedSizeMib = rebalancedMib.get(store.id());
      if (store.isPreparing() && expectedSizeMib != null) {
        targetSizesMib.put(store.id(), Math.min(share, expectedSizeMib * 9 / 10));
      }
      boolean repairing = image.isDown(store) && size > 0;
      if (store.isPreparing() || store.isRemoving() || repairing) {
        Action action =
            store.isRemoving() ? Action.REMOVING : repairing ? Action.REPAIRING : Action.PREPARING;
        observations.add(
            new Observation(
                store.id(), action, size, targetSizesMib.getOrDefault(store.id(), share)));
      } else if (expectedSizeMib != null) {
        observations.add(new Observation(store.id(), Action.BALANCING, size, expectedSizeMib));
      }
    }
    update(observations, image.nowNanos());
  }

  void update(Collection<Observation> observations, long nowNanos) {
    Map<Long, Progress> progressByStore = new TreeMap<>();
    for (Observation observation : observations) {
      Tracker tracker = trackers.get(observation.storeId);
      if (tracker == null || tracker.action != observation.action) {
        tracker = new Tracker(observation);
        trackers.put(observation.storeId, tracker);
      }
      progressByStore.put(observation.storeId, tracker.advance(observation, nowNanos));
    }
    trackers.keySet().retainAll(progressByStore.keySet());
    targetSizesMib.keySet().retainAll(progressByStore.keySet());
    published = progressByStore;
  }

  /** The progress of every store with an action in progress, by ID. */
  public Map<Long, Progress> all() {
    return published;
  }

  /** The store's progress, or null if it has no action in progress. */
  public @Nullable Progress ofStore(long storeId) {
    return published.get(storeId);
  }

  /** The average progress of the stores with this action, or null if there are none. */
  public @Nullable Progress ofAction(String label) {
    List<Progress> matching =
        published.values().stream()
            .filter(progress -> progress.action.label.equals(label))
            .toList();
    if (matching.isEmpty()) {
      return null;
    }
    double remaining = matching.stream().mapToDouble(Progress::leftSeconds).sum();
    return new Progress(
        matching.getFirst().action,
        matching.stream().mapToDouble(Progress::done).sum() / matching.size(),
        matching.stream().mapToDouble(Progress::mibPerSecond).sum() / matching.size(),
        Double.isInfinite(remaining) ? Double.MAX_VALUE : remaining / matching.size());
  }
}
