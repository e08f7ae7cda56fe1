package io.rutile.rpc.metadata;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The recent leader terms of PD, as recorded in PD's own data. Stores use it to detect that PD has
 * lost part of its history, for example after a restore from a backup.
 *
 * <p>Each leader term has a random ID, and the next leader records the TSO upper bound that it
 * inherited from that term. If a store has seen an unknown term, or a timestamp beyond that term's
 * bound, PD has lost data. No clocks are compared. Immutable.
 *
 * @param horizonMillis the highest TSO bound of the terms that are too old to be listed
 * @param current the ID of the current term; 0 if there is none
 */
public record LeaderHistory(long horizonMillis, List<PastLeader> past, long current) {
  public static final LeaderHistory EMPTY = new LeaderHistory(0, List.of(), 0);

  private static final int MAX_PAST = 32;

  /** A former leader term, whose timestamps were all below {@code boundMillis}. */
  public record PastLeader(long id, long boundMillis) {}

  public LeaderHistory {
    past = List.copyOf(past);
  }

  /** Parses a stored history. Returns the empty history if the text is null or malformed. */
  public static LeaderHistory parse(@Nullable String text) {
    String[] fields = text == null ? new String[0] : text.split(" ", -1);
    if (fields.length < 2 || fields.length % 2 != 0) {
      return EMPTY;
    }
    try {
      List<PastLeader> past = new ArrayList<>();
      for (int i = 2; i < fields.length; i += 2) {
        past.add(new PastLeader(Long.parseLong(fields[i]), Long.parseLong(fields[i + 1])));
      }
      return new LeaderHistory(Long.parseLong(fields[1]), past, Long.parseLong(fields[0]));
    } catch (NumberFormatException e) {
      return EMPTY;
    }
  }

  public String text() {
    return current
        + " "
        + horizonMillis
        + past.stream().map(p -> " " + p.id + " " + p.boundMillis).collect(Collectors.joining());
  }

  /** Returns the history after a new leader has taken over and read the stored TSO bound. */
  public LeaderHistory withNewLeader(long id, long inheritedBoundMillis) {
    List<PastLeader> newPast = new ArrayList<>(past);
    if (current != 0) {
      newPast.add(new PastLeader(current, inheritedBoundMillis));
    }
    long horizon = newPast.size() > MAX_PAST ? newPast.removeFirst().boundMillis : horizonMillis;
    return new LeaderHistory(horizon, newPast, id);
  }

  /** Whether this history includes the point at which a store last heard from PD. */
  public boolean includes(long leaderId, long seenMillis) {
    return leaderId == current
        || seenMillis <= horizonMillis
        || past.stream().anyMatch(p -> p.id == leaderId && seenMillis <= p.boundMillis);
  }
}
