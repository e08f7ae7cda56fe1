package io.rutile.server.identity;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.base.text.Texts;
import io.rutile.store.StoreIdentityException;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a data directory that is an old disk snapshot or a clone of the store's directory. Such a
 * copy lacks entries that the store acknowledged and votes that it cast, so it must not take part
 * in Raft.
 *
 * <p>A running store increments a counter, its generation, every {@link #INTERVAL}, first on disk
 * and then in PD. So the disk is never behind PD unless it was replaced by a copy. This is checked
 * before any peer starts. A very recent copy may not be behind yet, so a store that starts at a new
 * location waits to see whether the original is still incrementing the generation. If two processes
 * run nonetheless, the process that finds the other's generation in PD stops.
 *
 * <p>PD's record may be lost or stale, and the disk may have no generation. Either case only
 * weakens the check.
 *
 * <p>Used by one thread at a time; methods block.
 */
public final class DiskGeneration {
  public static final Duration INTERVAL = Duration.ofSeconds(3);

  private static final Logger LOG = LoggerFactory.getLogger(DiskGeneration.class);
  private static final Duration DUPLICATE_CHECK_PERIOD = INTERVAL.multipliedBy(2).plusSeconds(1);
  private static final Duration POLL = Duration.ofMillis(250);

  /** The local storage of the generation. */
  public interface Disk {
    OptionalLong read() throws IOException;

    /** Writes the generation durably. */
    void write(long generation) throws IOException;
  }

  /**
   * One run of a store.
   *
   * @param incarnation a random number that differs after every restart
   * @param location the store's address and data directory
   */
  public record Run(long storeId, long incarnation, String location) {}

  /** PD's record of a store. */
  private record Record(long generation, long incarnation, boolean running, String location) {
    static final Record NONE = new Record(0, 0, false, "");

    static Record parse(@Nullable String text) {
      String[] fields = text == null ? new String[0] : text.split(" ", 4);
      try {
        return fields.length < 4
            ? NONE
            : new Record(
                Long.parseLong(fields[0]),
                Long.parseLong(fields[1]),
                fields[2].equals("running"),
                fields[3]);
      } catch (NumberFormatException e) {
        return NONE;
      }
    }

    String text() {
      return generation + " " + incarnation + (running ? " running " : " stopped ") + location;
    }
  }

  private final Run self;
  private final Disk disk;
  private final PdKeys pd;
  private final Clock clock;
  private final String key;

  /** The last generation that PD is known to have recorded. The disk has this or the next one. */
  private long confirmed;

  private @Nullable String recorded;

  public DiskGeneration(Run self, Disk disk, PdKeys pd, Clock clock) {
    this.self = self;
    this.disk = disk;
    this.pd = pd;
    this.clock = clock;
    this.key = "/rutile/stores/" + self.storeId() + "/generation";
  }

  /**
   * Checks the data directory. Call it before any peer starts, and {@link #advance} right after.
   *
   * @param isOnlyStore whether the cluster has no other store, so that no newer data exists
   * @throws StoreIdentityException if it is a copy; nothing has been changed then
   */
  public void check(boolean isOnlyStore) throws IOException {
    OptionalLong onDisk = disk.read();
    recorded = pd.get(key);
    Record last = Record.parse(recorded);
    boolean behind = onDisk.isPresent() && onDisk.getAsLong() < last.generation;
    if (behind && !isOnlyStore) {
      throw outdatedCopyError(onDisk.getAsLong(), last);
    }
    if (last.running && !last.location.equals(self.location)) {
      checkNotRunningElsewhere(last);
    }
    if (behind) {
      LOG.atWarn()
          .addKeyValue("store_id", self.storeId)
          .log("the data directory of the only store is an old copy, later writes are lost");
    }
    confirmed = Math.max(onDisk.orElse(0), last.generation);
  }

  private void checkNotRunningElsewhere(Record last) {
    LOG.atInfo()
        .addKeyValue("last_seen", last.location)
        .log("the store has moved without a clean stop, checking that it no longer runs there");
    long deadline = clock.monotonicNanos() + DUPLICATE_CHECK_PERIOD.toNanos();
    while (clock.monotonicNanos() - deadline < 0
        && clock.awaitMonotonic(clock.monotonicNanos() + POLL.toNanos())) {
      Record current = Record.parse(pd.get(key));
      if (!current.equals(last)) {
        throw duplicateStoreError(current);
      }
    }
  }

  /**
   * Increments the generation.
   *
   * @param running false for the last call, after the store has stopped
   * @throws StoreIdentityException if another process has taken over this store's identity
   * @throws RutileException if PD returns an error or does not respond; the next call catches up
   */
  public void advance(boolean running) throws IOException {
    disk.write(confirmed + 1);
    for (int attempt = 0; attempt < 2; attempt++) {
      Record next = new Record(confirmed + 1, self.incarnation, running, self.location);
      if (pd.compareAndSet(key, recorded, next.text())) {
        recorded = next.text();
        confirmed = next.generation;
        return;
      }
      String currentText = pd.get(key);
      Record other = Record.parse(currentText);
      if (other.incarnation != self.incarnation && other.generation > confirmed) {
        throw duplicateStoreError(other);
      }
      recorded = currentText;
    }
  }

  private StoreIdentityException outdatedCopyError(long generation, Record last) {
    return new StoreIdentityException(
        Texts.format(
            "the data directory is an old copy of store %d, such as a disk snapshot or a clone: it"
                + " has generation %d, but the store reached %d at %s. It has lost writes and votes,"
                + " so it must not rejoin. Mount the original. If that is gone and the other stores are"
                + " serving, run `rutile pd-ctl store delete %d --force` and start with an empty data directory."
                + " If all other stores are lost or old copies too, as after restoring a whole cluster from"
                + " snapshots of different instants, restore a backup, or give them up with `rutile pd-ctl unsafe"
                + " remove-failed-stores` and then start only this one",
            self.storeId, generation, last.generation, last.location, self.storeId));
  }

  private StoreIdentityException duplicateStoreError(Record other) {
    return new StoreIdentityException(
        Texts.format(
            "store %d is also running at %s, so one data directory is a copy of the other. To add a"
                + " store, start it with an empty data directory",
            self.storeId, other.location));
  }
}
