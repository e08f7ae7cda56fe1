package io.rutile.store.loop;

import io.rutile.base.file.Directories;
import io.rutile.engine.api.DataFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A record that a store writes on a clean shutdown, so that its peers can vote sooner after the
 * restart. Without it, a restarted peer must withhold its vote for a full election timeout, because
 * a leader's lease may still rely on it (see {@code Stop} in {@code specs/LeaderLease.tla}). A
 * missing or corrupt record costs only that wait.
 *
 * <p>A record is valid only until the store runs again, under any release. Its file is therefore
 * named like a snapshot file, which every release deletes when it starts.
 *
 * @param promise the longest time for which other stores may rely on this store's liveness promises
 * @param peerIds the peers that no lease relies on once that time has passed
 */
public record StopRecord(Duration promise, Set<Long> peerIds) {
  private static final Logger LOG = LoggerFactory.getLogger(StopRecord.class);
  private static final String NAME = "gen_0_0_0_clean_stop.sst";
  private static final StopRecord NONE = new StopRecord(Duration.ZERO, Set.of());

  /** Returns the record of the last stop, and deletes it durably. */
  public static StopRecord take(DataFiles files, Path snapshotDirectory) {
    Path file = snapshotDirectory.resolve(NAME);
    if (!Directories.mayExist(file)) {
      return NONE;
    }
    StopRecord record = NONE;
    try (InputStream in = files.read(file)) {
      record = decode(ByteBuffer.wrap(in.readAllBytes()));
    } catch (IOException | RuntimeException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("failed to read the last clean stop");
    }
    try {
      Files.deleteIfExists(file);
      Directories.force(snapshotDirectory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return record;
  }

  /** Writes the record. Call only once Raft responses and liveness heartbeats have stopped. */
  void write(DataFiles files, Path snapshotDirectory) {
    ByteBuffer bytes = ByteBuffer.allocate((peerIds.size() + 2) * Long.BYTES);
    bytes.putLong(promise.toNanos());
    peerIds.forEach(bytes::putLong);
    bytes.putLong(checksum(bytes.slice(0, bytes.position())));
    try (OutputStream out = files.write(snapshotDirectory.resolve(NAME))) {
      out.write(bytes.array());
    } catch (IOException | RuntimeException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("failed to record the clean stop");
    }
  }

  private static StopRecord decode(ByteBuffer bytes) throws IOException {
    int length = bytes.limit() - Long.BYTES;
    if (length < Long.BYTES || bytes.getLong(length) != checksum(bytes.slice(0, length))) {
      throw new IOException("checksum mismatch");
    }
    Duration promise = Duration.ofNanos(bytes.getLong());
    Set<Long> peerIds = new HashSet<>();
    while (bytes.position() < length) {
      peerIds.add(bytes.getLong());
    }
    return new StopRecord(promise, peerIds);
  }

  private static long checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return crc.getValue();
  }
}
