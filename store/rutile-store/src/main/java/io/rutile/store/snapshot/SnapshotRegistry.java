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
 * Which snapshots are coming in, so that the files of one are never written by two streams or
 * removed while they are being installed; and how many go out. Safe for use by any thread.
 */
public final class SnapshotRegistry {
  private static final long RESERVED_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final Path directory;
  private volatile int maxReceive;
  private volatile int maxSend;
  private final Clock clock;
  private final DataFiles files;
  private final SnapshotPace pace;
  private final Set<String> incoming = new HashSet<>();
  private final Set<String> complete = new HashSet<>();
  private final Map<Long, Long> reservedUntil = new HashMap<>();
  private final AtomicInteger sending = new AtomicInteger();

  public SnapshotRegistry(
      DataFiles files, Path directory, int maxReceive, int maxSend, Clock clock) {
    this.files = files;
    this.clock = clock;
    this.pace = new SnapshotPace(clock);
    this.directory = directory;
    this.maxReceive = maxReceive;
    this.maxSend = maxSend;
  }

  /** Changes how many snapshots come in and go out at a time; those under way go on. */
  public void setLimits(int receive, int send) {
    maxReceive = receive;
    maxSend = send;
  }

  public SnapshotPace pace() {
    return pace;
  }

  public Path directory() {
    return directory;
  }

  public static String keyOf(long regionId, Snapshot snapshot) {
    return SnapshotFiles.key(
        regionId, snapshot.getMetadata().getTerm(), snapshot.getMetadata().getIndex());
  }

  /**
   * Keeps a place for a snapshot of the region for a while; false when all places are taken. One
   * that has a place gets it prolonged.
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
   * Begins to receive. A snapshot that nobody asked a place for may take one that is kept for
   * another: that is only a promise not to make snapshots in vain.
   *
   * @param deliver takes the message once the files are complete
   */
  public SnapshotSink receive(RaftMessage head, Consumer<RaftMessage> deliver) {
    Snapshot snapshot = head.getMessage().getSnapshot();
    List<SnapshotCFFile> described = SnapshotFiles.filesOf(SnapshotFiles.dataOf(snapshot));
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
            described,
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
          forget(key);
        }
      }
    };
  }

  /** The snapshot is installed, or nobody wants it: its files are of no use any more. */
  public void discard(String key) {
    SnapshotFiles.delete(directory, SnapshotFiles.Kind.INCOMING, key);
    forget(key);
  }

  private synchronized void onComplete(String key) {
    complete.add(key);
  }

  private synchronized void forget(String key) {
    incoming.remove(key);
    complete.remove(key);
  }

  /** Snapshots whose files are still coming. */
  public synchronized int receivingCount() {
    return incoming.size() - complete.size();
  }

  /** Snapshots that are here and not yet in the engine. */
  public synchronized int installingCount() {
    return complete.size();
  }

  public int sendingCount() {
    return sending.get();
  }

  /** Takes one of the places for outgoing snapshots; false when there is none. */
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
