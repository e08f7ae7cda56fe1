package io.rutile.store.testing;

import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.snapshot.SnapshotSource;
import io.rutile.store.transport.RaftTransport;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The network between simulated stores. Each message has a random delay, may be lost or duplicated,
 * and does not cross a cut link. Used by one thread.
 */
public final class SimNetwork {
  private static final long MIN_DELAY_NANOS = 100_000L;
  private static final long MAX_DELAY_NANOS = 5_000_000L;

  /**
   * A message in flight.
   *
   * @param onLoss runs instead of the delivery if the link is cut on arrival
   */
  record InFlightMessage(
      long arrivalNanos, long number, long from, long to, Runnable delivery, Runnable onLoss) {}

  private record Link(long from, long to) {}

  private final SimClock clock;
  private final RandomGenerator random;
  private final PriorityQueue<InFlightMessage> inFlight =
      new PriorityQueue<>(
          Comparator.comparingLong(InFlightMessage::arrivalNanos)
              .thenComparingLong(InFlightMessage::number));
  private final Set<Link> cut = new HashSet<>();
  private final Set<Link> heartbeatsCut = new HashSet<>();
  private final Set<Link> raftCut = new HashSet<>();
  private final TikvBehavior tikv = new TikvBehavior();
  private double dropRate;
  private double duplicateRate;
  private double delayRate;
  private long maxExtraDelayNanos;
  private long maxSnapshotDelayNanos;
  private long sent;
  private long heartbeats;
  private long traceHash;
  private boolean corrupting;

  SimNetwork(SimClock clock, RandomGenerator random) {
    this.clock = clock;
    this.random = random;
  }

  /** Returns the messages with a merge target that have reached stores that behave like TiKV. */
  public List<RaftMessage> mergeReportsToTikv() {
    return tikv.mergeReports();
  }

  /** Returns the number of Raft messages and snapshots sent so far. */
  public long sentCount() {
    return sent - heartbeats;
  }

  /** Sets the fractions of messages that are dropped and duplicated. */
  public void setDropAndDuplicateRates(double drops, double duplicates) {
    dropRate = drops;
    duplicateRate = duplicates;
  }

  /** Delays a fraction of the messages by up to {@code maxNanos}. */
  public void delay(double fraction, long maxNanos) {
    delayRate = fraction;
    maxExtraDelayNanos = maxNanos;
  }

  /** Delays each snapshot by up to {@code maxNanos}. */
  public void delaySnapshots(long maxNanos) {
    maxSnapshotDelayNanos = maxNanos;
  }

  public void cut(long from, long to) {
    cut.add(new Link(from, to));
  }

  /** Cuts only the connection that carries liveness heartbeats. */
  public void cutHeartbeats(long from, long to) {
    heartbeatsCut.add(new Link(from, to));
  }

  /** Cuts only the connection that carries Raft messages. */
  public void cutRaft(long from, long to) {
    raftCut.add(new Link(from, to));
  }

  public void cutBoth(long a, long b) {
    cut(a, b);
    cut(b, a);
  }

  /** Sets whether a bit of each snapshot chunk is flipped in transit. */
  public void corruptSnapshots(boolean enabled) {
    corrupting = enabled;
  }

  byte[] maybeCorrupt(byte[] chunk) {
    if (corrupting) {
      chunk[random.nextInt(chunk.length)] ^= 1;
    }
    return chunk;
  }

  /** Makes the store behave like TiKV toward other stores. */
  void behaveAsTikv(long storeId) {
    tikv.addStore(storeId);
  }

  /** Restores every link, and stops dropping, duplicating and delaying messages. */
  public void heal() {
    cut.clear();
    heartbeatsCut.clear();
    raftCut.clear();
    dropRate = 0;
    duplicateRate = 0;
    delayRate = 0;
    maxSnapshotDelayNanos = 0;
  }

  /** Returns a hash of all deliveries so far and their times. Identical runs have equal hashes. */
  public long traceHash() {
    return traceHash;
  }

  long nextArrivalNanos() {
    InFlightMessage next = inFlight.peek();
    return next == null ? Long.MAX_VALUE : next.arrivalNanos();
  }

  /** Delivers all messages that are due, and returns whether any were delivered. */
  boolean deliver() {
    boolean delivered = false;
    InFlightMessage next = inFlight.peek();
    while (next != null && next.arrivalNanos() <= clock.monotonicNanos()) {
      inFlight.poll();
      if (!cut.contains(new Link(next.from(), next.to()))) {
        traceHash = 31 * (31 * (31 * traceHash + next.arrivalNanos()) + next.from()) + next.to();
        next.delivery().run();
        delivered = true;
      } else {
        next.onLoss().run();
      }
      next = inFlight.peek();
    }
    return delivered;
  }

  /**
   * Schedules an arbitrary delivery over a link. It runs after a delay, unless the link is cut by
   * then.
   */
  public void schedule(long from, long to, Runnable delivery, Runnable onLoss) {
    schedule(from, to, 0, delivery, onLoss);
  }

  private void schedule(long from, long to, long extraNanos, Runnable delivery, Runnable onLoss) {
    long delay = extraNanos + MIN_DELAY_NANOS + random.nextLong(MAX_DELAY_NANOS - MIN_DELAY_NANOS);
    if (delayRate > 0 && random.nextDouble() < delayRate) {
      delay += random.nextLong(maxExtraDelayNanos);
    }
    inFlight.add(
        new InFlightMessage(clock.monotonicNanos() + delay, sent++, from, to, delivery, onLoss));
  }

  /** Creates the transport of one store. */
  RaftTransport transport(SimCluster cluster) {
    return new Transport(cluster);
  }

  private final class Transport implements RaftTransport {
    private final SimCluster cluster;

    Transport(SimCluster cluster) {
      this.cluster = cluster;
    }

    @Override
    public int send(int loop, long to, List<RaftMessage> messages) {
      for (RaftMessage message : tikv.onSend(messages)) {
        long from = message.getFromPeer().getStoreId();
        if (!raftCut.contains(new Link(from, to))) {
          sendUnreliably(from, to, () -> onArrival(to, message));
        }
      }
      return messages.size();
    }

    @Override
    public void sendHeartbeat(Heartbeat heartbeat) {
      long from = heartbeat.getFromStoreId();
      long to = heartbeat.getToStoreId();
      if (!tikv.isTikv(from) && !heartbeatsCut.contains(new Link(from, to))) {
        heartbeats += sendUnreliably(from, to, () -> onArrival(heartbeat));
      }
    }

    /** Sends a message that may be dropped or duplicated, and returns the number of copies sent. */
    private int sendUnreliably(long from, long to, Runnable delivery) {
      if (cut.contains(new Link(from, to)) || random.nextDouble() < dropRate) {
        return 0;
      }
      int copies = random.nextDouble() < duplicateRate ? 2 : 1;
      for (int i = 0; i < copies; i++) {
        schedule(from, to, delivery, () -> {});
      }
      return copies;
    }

    private void onArrival(Heartbeat heartbeat) {
      long from = heartbeat.getFromStoreId();
      long to = heartbeat.getToStoreId();
      cluster.ifUp(
          to,
          store -> {
            if (store.liveness().isEnabled() && !tikv.isTikv(to)) {
              store.onHeartbeat(heartbeat);
            } else {
              heartbeats +=
                  sendUnreliably(
                      to,
                      from,
                      () -> cluster.ifUp(from, sender -> sender.liveness().onUnsupported(to)));
            }
          });
    }

    private void onArrival(long to, RaftMessage message) {
      RaftMessage reply = tikv.onArrival(message);
      if (reply == null) {
        cluster.deliver(to, message);
      } else {
        long senderId = reply.getToPeer().getStoreId();
        schedule(to, senderId, () -> cluster.deliver(senderId, reply), () -> {});
      }
    }

    @Override
    public void sendSnapshot(RaftMessage head, SnapshotSource source, Consumer<Boolean> done) {
      long from = head.getFromPeer().getStoreId();
      long to = head.getToPeer().getStoreId();
      @Nullable RuntimeException dropError =
          random.nextDouble() < dropRate ? new IllegalStateException("lost") : null;
      schedule(
          from,
          to,
          maxSnapshotDelayNanos == 0 ? 0 : random.nextLong(maxSnapshotDelayNanos),
          () -> {
            boolean delivered = false;
            try (source) {
              delivered =
                  dropError == null
                      && tikv.acceptsSnapshot(head)
                      && cluster.deliverSnapshot(to, head, source);
            } finally {
              done.accept(delivered); // also if the receiver crashes
            }
          },
          () -> {
            source.close();
            done.accept(false); // the sender sees the stream break
          });
    }

    @Override
    public void close() {}
  }
}
