package io.rutile.store.peer.request;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.peer.api.ReadRequest;
import io.rutile.store.transport.ReadIndexContext;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads of one peer that must hear from the group first. Owned by: store loop.
 *
 * <p>All that come in one turn share one question to the group; when the answer, an index, is
 * there, they wait until it is applied. A question that gets lost is asked again.
 */
final class ReadQueue {
  /** One question, with those who wait for its answer. */
  private static final class Round {
    final List<ReadRequest> requests;

    /** Those that the leader's transactions judge, in the order of the question. */
    final List<ReadRequest> lockChecked;

    final ByteString context;
    final long askedNanos;

    /** Those of {@link #lockChecked} that a leader on TiKV has answered, one by one. */
    final BitSet answered = new BitSet();

    long index;
    int ticks;

    Round(
        List<ReadRequest> requests,
        List<ReadRequest> lockChecked,
        ByteString context,
        long askedNanos) {
      this.requests = requests;
      this.lockChecked = lockChecked;
      this.context = context;
      this.askedNanos = askedNanos;
    }
  }

  private record Confirmed(long index, List<ReadRequest> requests) {}

  private final long peerId;
  private final int retryTicks;
  private final Function<LockInfo, RuntimeException> blocked;
  private List<ReadRequest> waiting = new ArrayList<>();
  private final Map<Long, Round> asked = new LinkedHashMap<>();
  private final ArrayDeque<Confirmed> confirmed = new ArrayDeque<>(1);
  private long nextId;

  /** False only when there is nothing in any of the three; spares looking there for most peers. */
  private boolean busy;

  /**
   * @param firstId differs between runs of the process, so that late answers are not mistaken
   * @param blocked what a reader is told that a lock blocks
   */
  ReadQueue(
      long peerId, int retryTicks, long firstId, Function<LockInfo, RuntimeException> blocked) {
    this.peerId = peerId;
    this.retryTicks = retryTicks;
    this.blocked = blocked;
    this.nextId = firstId;
  }

  boolean isEmpty() {
    busy = busy && !(waiting.isEmpty() && asked.isEmpty() && confirmed.isEmpty());
    return !busy;
  }

  void add(ReadRequest request) {
    busy = true;
    waiting.add(request);
  }

  /** Asks the group for everything that waits. */
  void ask(RaftNode node, long nowNanos) {
    if (!busy || waiting.isEmpty()) {
      return;
    }
    long id = nextId++;
    List<ReadRequest> lockChecked = new ArrayList<>();
    List<ReadGuard.Replica> guards = new ArrayList<>();
    for (ReadRequest read : waiting) {
      if (read.guard() instanceof ReadGuard.Replica replica && replica.startTs() != 0) {
        lockChecked.add(read);
        guards.add(replica);
      }
    }
    ByteString context = ReadIndexContext.question(peerId, id, guards);
    asked.put(id, new Round(waiting, lockChecked, context, nowNanos));
    waiting = new ArrayList<>();
    node.readIndex(context);
  }

  /** A tick has passed: questions without an answer for too long are asked again. */
  void tick(RaftNode node) {
    if (isEmpty()) {
      return;
    }
    for (Round round : asked.values()) {
      if (++round.ticks >= retryTicks) {
        round.ticks = 0;
        node.readIndex(round.context);
      }
    }
  }

  /** There is a new leader: questions to the old one will not be answered. */
  void retryAll(RaftNode node) {
    asked.values().forEach(round -> node.readIndex(round.context));
  }

  /**
   * An answer.
   *
   * @return when the question was first asked, for the lease; Long.MIN_VALUE for an answer that
   *     nobody waits for
   */
  long onAnswer(ByteString context, long index) {
    ReadIndexContext answer = ReadIndexContext.parse(context);
    if (answer == null || answer.peerId() != peerId) {
      return Long.MIN_VALUE;
    }
    Round round = asked.get(answer.id());
    if (round == null) {
      return Long.MIN_VALUE;
    }
    round.index = Math.max(round.index, index);
    if (answer.part() == 0) {
      refuseLocked(round, 0, answer.locks());
    } else {
      refuseLocked(round, answer.part() - 1, answer.locks());
      round.answered.set(answer.part() - 1);
      if (round.answered.cardinality() < round.lockChecked.size()) {
        return Long.MIN_VALUE;
      }
    }
    asked.remove(answer.id());
    confirmed.add(new Confirmed(round.index, round.requests));
    return round.ticks == 0 ? round.askedNanos : Long.MIN_VALUE;
  }

  /**
   * Answers the reads that a lock in the leader's memory blocks; the others go on.
   *
   * @param first the read that the first of the locks is about
   */
  private void refuseLocked(Round round, int first, List<@Nullable LockInfo> locks) {
    for (int i = 0; i < Math.min(locks.size(), round.lockChecked.size() - first); i++) {
      LockInfo lock = locks.get(i);
      ReadRequest read = round.lockChecked.get(first + i);
      if (lock != null && round.requests.remove(read)) {
        read.done().completeExceptionally(blocked.apply(lock));
      }
    }
  }

  /** Hands over the reads whose index is applied. */
  void release(long appliedIndex, Consumer<ReadRequest> serve) {
    while (busy && !confirmed.isEmpty() && confirmed.peekFirst().index() <= appliedIndex) {
      confirmed.removeFirst().requests().forEach(serve);
    }
  }

  /** Fails every read that has passed its deadline. */
  void expire(long nowNanos) {
    if (isEmpty()) {
      return;
    }
    waiting.removeIf(request -> expired(request, nowNanos));
    for (Round round : asked.values()) {
      round.requests.removeIf(request -> expired(request, nowNanos));
    }
    asked.values().removeIf(round -> round.requests.isEmpty());
    for (Confirmed round : confirmed) {
      round.requests().removeIf(request -> expired(request, nowNanos));
    }
  }

  private static boolean expired(ReadRequest request, long nowNanos) {
    long deadline = request.context().deadlineNanos();
    if (deadline == Long.MAX_VALUE || nowNanos - deadline < 0) {
      return false;
    }
    request.fail(RegionErrors.deadlineExceeded());
    return true;
  }

  /** No answer will come any more. Confirmed reads are served all the same. */
  void failUnconfirmed(RegionErrorException error) {
    waiting.forEach(request -> request.fail(error));
    waiting.clear();
    asked.values().forEach(round -> round.requests.forEach(request -> request.fail(error)));
    asked.clear();
  }

  void failAll(RegionErrorException error) {
    failUnconfirmed(error);
    confirmed.forEach(round -> round.requests().forEach(request -> request.fail(error)));
    confirmed.clear();
  }
}
