package io.rutile.store.tikv;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.raftserverpb.RaftMessage;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * All that a TiKV leader (8e964719, August 2026) sent to store 8 when that joined its cluster: it
 * became a voter of regions 2, 4 and 6. Region 4 had a table of 200 rows; then came a transaction
 * of 40 keys, one of 5 deletes, a one-phase and an asynchronous commit, pessimistic locks, a
 * rollback, a split at {@code w015}, a deleted range, and consistency checks.
 *
 * <p>Each record is a letter, its length in four bytes, and its bytes: {@code M} a message, {@code
 * S} the message that begins the stream of a snapshot, {@code C} a chunk of the files that follow.
 */
public final class Recording {
  /** A snapshot as it came. */
  public record SentSnapshot(RaftMessage head, List<byte[]> chunks) {}

  private final List<RaftMessage> messages = new ArrayList<>();
  private final List<SentSnapshot> snapshots = new ArrayList<>();

  public Recording() {
    try (InputStream file = Recording.class.getResourceAsStream("/tikv/join.bin")) {
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(file.readAllBytes()));
      while (in.available() > 0) {
        char kind = (char) in.readByte();
        byte[] record = in.readNBytes(in.readInt());
        switch (kind) {
          case 'M' -> messages.add(RaftMessage.parseFrom(record));
          case 'S' ->
              snapshots.add(new SentSnapshot(RaftMessage.parseFrom(record), new ArrayList<>()));
          case 'C' -> snapshots.getLast().chunks().add(record);
          default -> throw new IllegalStateException("a record of kind " + kind);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public List<RaftMessage> messages() {
    return messages;
  }

  public SentSnapshot snapshot(long regionId) {
    return snapshots.stream()
        .filter(sent -> sent.head().getRegionId() == regionId)
        .findFirst()
        .orElseThrow();
  }

  /** The region's log after {@code index}, each entry once. */
  public List<Entry> entriesAfter(long regionId, long index) {
    TreeMap<Long, Entry> log = new TreeMap<>();
    for (RaftMessage message : messages) {
      if (message.getRegionId() == regionId) {
        message.getMessage().getEntriesList().forEach(entry -> log.put(entry.getIndex(), entry));
      }
    }
    return List.copyOf(log.tailMap(index, false).values());
  }
}
