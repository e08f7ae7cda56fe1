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
 * A recording of everything that a TiKV leader (8e964719, August 2026) sent to store 8, which
 * joined its cluster and became a voter of regions 2, 4 and 6. Region 4 had a table of 200 rows.
 * Then came a transaction of 40 keys, one of 5 deletes, a 1PC and an async commit, pessimistic
 * locks, a rollback, a split at {@code w015}, a range deletion, and consistency checks.
 *
 * <p>Each record is a letter, a four-byte length and a payload: {@code M} for a message, {@code S}
 * for the message that starts a snapshot stream, and {@code C} for a chunk of its files.
 */
public final class Recording {
  /** A recorded snapshot. */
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
          default -> throw new IllegalStateException("unknown record kind " + kind);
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

  /** Returns the region's log entries after {@code index}, without duplicates. */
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
