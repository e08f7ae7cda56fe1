package io.rutile.store.snapshot;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.DataFiles;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.SnapshotCFFile;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Tracks incoming snapshots, so that their files are never written by two streams or deleted during
 * installation, and limits the number of outgoing ones. Thread-safe.
 */
public final class SnapshotRegistry {
  private static final long RESERVED_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final Path directory;
  private volatile int maxReceive;
  private volatile int maxSend;
  private final Clock clock;
  private final DataFiles files;
  private final SnapshotThrottle throttle;
  private final Set<String> incoming = new HashSet<>();
  private final Set<String> complete = new HashSet<>();
  private final Map<Long, Long> reservedUntil = new HashMap<>();
  private final AtomicInteger sending = new AtomicInteger();

  public SnapshotRegistry(
      DataFiles files, Path directory, int maxReceive, int maxSend, Clock clock) {
    this.files = files;
    this.clock = clock;
    this.throttle = new SnapshotThrottle(clock);
    this.directory = directory;
    this.maxReceive = maxReceive;
    this.maxSend = maxSend;
  }

  /** Changes the concurrency limits. Transfers in progress continue. */
  public void setLimits(int receive, int send) {
    maxReceive = receive;
    maxSend = send;
  }

  public SnapshotThrottle throttle() {
    return throttle;
  }

  public Path directory() {
    return directory;
  }

  public static String keyOf(long regionId, Snapshot snapshot) {
    return SnapshotFiles.key(
        regionId, snapshot.getMetadata().getTerm(), snapshot.getMetadata().getIndex());
  }

  /**
   * Reserves or renews a temporary slot for receiving a snapshot of the region. Returns false if
   * all slots are taken.
   */
  public synchronized boolean reserve(long regionId) {
    long now = clock.monotonicNanos();
    reservedUntil.values().removeIf(until -> now - until >= 0);
    if (!reservedUntil.containsKey(regionId)
        && incoming.size() + reservedUntil.size() >= maxReceive) {
      return false;
    }
    reservedUntil.put(regionId, now + RESERVED_NANOS);
    return true;
  }

  /**
   * Starts receiving a snapshot. A snapshot without a reservation may take a reserved slot, since
   * reservations only serve to avoid generating snapshots that would be rejected.
   *
   * @param deliver receives the message once the files are complete
   */
  public SnapshotSink receive(RaftMessage head, Consumer<RaftMessage> deliver) {
    Snapshot snapshot = head.getMessage().getSnapshot();
    List<SnapshotCFFile> cfFiles = SnapshotFiles.filesOf(SnapshotFiles.dataOf(snapshot));
    String key = keyOf(head.getRegionId(), snapshot);
    synchronized (this) {
      reservedUntil.remove(head.getRegionId());
      if (incoming.size() >= maxReceive) {
        throw new SnapshotFiles.SnapshotException("too many snapshots are being received");
      }
      if (!incoming.add(key)) {
        throw new SnapshotFiles.SnapshotException("snapshot " + key + " already exists");
      }
    }
    FileSnapshotSink sink =
        new FileSnapshotSink(
            files,
            directory,
            key,
            cfFiles,
            () -> {
              onComplete(key);
              deliver.accept(head);
            });
    return new SnapshotSink() {
      @Override
      public void write(byte[] chunk) {
        sink.write(chunk);
      }

      @Override
      public void complete() {
        sink.complete();
      }

      @Override
      public void abort() {
        try {
          sink.abort();
        } finally {
          unregister(key);
        }
      }
    };
  }

  /** Deletes the files of a snapshot that was installed or rejected. */
  public void discard(String key) {
    SnapshotFiles.delete(directory, SnapshotFiles.Kind.INCOMING, key);
    unregister(key);
  }

  private synchronized void onComplete(String key) {
    complete.add(key);
  }

  private synchronized void unregister(String key) {
    incoming.remove(key);
    complete.remove(key);
  }

  /** The number of snapshots still being received. */
  public synchronized int receivingCount() {
    return incoming.size() - complete.size();
  }

  /** The number of snapshots received but not yet installed. */
  public synchronized int installingCount() {
    return complete.size();
  }

  public int sendingCount() {
    return sending.get();
  }

  /** Acquires a slot for sending a snapshot; false if none is free. */
  public boolean beginSend() {
    if (sending.incrementAndGet() > maxSend) {
      sending.decrementAndGet();
      return false;
    }
    return true;
  }

  public void endSend() {
    sending.decrementAndGet();
  }
}
