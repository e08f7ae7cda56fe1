package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageException;
import io.rutile.base.clock.Clock;
import io.rutile.proto.backup.BackupRange;
import io.rutile.proto.backup.MetaFile;
import io.rutile.proto.backup.RawRange;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Which parts of a backup a cluster has, kept beside the backup from before the first one. Where
 * that cannot be written a second try needs another empty cluster. Safe for use by any thread.
 */
public final class RestoreProgress {
  private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ObjectStorage storage;
  private final String id;
  private final Set<ByteString> done = new HashSet<>();
  private final Clock clock = Clock.system();
  private boolean begun;
  private long keptNanos = clock.monotonicNanos();

  public RestoreProgress(ObjectStorage storage, long clusterId) {
    this.storage = storage;
    this.id = Long.toUnsignedString(clusterId);
    try {
      if (storage.exists(name())) {
        MetaFile kept = MetaFile.parseFrom(storage.read(name()));
        kept.getBackupRangesList().forEach(part -> done.add(part.getStartKey()));
        begun = kept.getRawRangesCount() > 0 || !done.isEmpty();
      }
    } catch (InvalidProtocolBufferException e) {
      done.clear();
    }
  }

  private String name() {
    return "checkpoints/restore-" + id;
  }

  public String id() {
    return id;
  }

  /** Whether an earlier try may have left data in the cluster. */
  public synchronized boolean isBegun() {
    return begun;
  }

  public synchronized void begin() {
    begun = true;
    keep();
  }

  public synchronized Set<ByteString> done() {
    return Set.copyOf(done);
  }

  public synchronized void add(Part part) {
    done.add(part.start());
    if (clock.monotonicNanos() - keptNanos > KEEP_NANOS) {
      keep();
    }
  }

  public synchronized void keep() {
    keptNanos = clock.monotonicNanos();
    MetaFile.Builder kept = MetaFile.newBuilder();
    if (begun) {
      kept.addRawRanges(RawRange.getDefaultInstance());
    }
    done.forEach(start -> kept.addBackupRanges(BackupRange.newBuilder().setStartKey(start)));
    try {
      storage.write(name(), kept.build().toByteArray());
    } catch (StorageException e) {
      // Whoever may only read backups can restore them all the same.
    }
  }

  /** Another restore of the same backup begins from the beginning. */
  public synchronized void finish() {
    done.clear();
    begun = false;
    keep();
  }
}
