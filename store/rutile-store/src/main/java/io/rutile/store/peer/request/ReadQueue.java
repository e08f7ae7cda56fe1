package io.rutile.store.peer.request;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.peer.api.ReadRequest;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.transport.ReadIndexContext;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The reads of one peer that need a ReadIndex. Owned by: store loop.
 *
 * <p>All reads of one loop iteration share a request. Once it is confirmed, they wait until its
 * index is applied. An unanswered request is retried.
 */
final class ReadQueue {
  /** One ReadIndex request, and the reads that share it. */
  private static final class Round {
    final List<ReadRequest> requests;

    /** The reads that the leader checks against its memory locks, in request order. */
    final List<ReadRequest> lockChecked;

    final ByteString context;
    final long requestedNanos;

    /**
     * Which of {@link #lockChecked} a TiKV leader has responded to. TiKV sends a separate response
     * for each read.
     */
    final BitSet answered = new BitSet();

    long index;
    int ticks;

    Round(
        List<ReadRequest> requests,
        List<ReadRequest> lockChecked,
        ByteString context,
        long requestedNanos) {
      this.requests = requests;
      this.lockChecked = lockChecked;
      this.context = context;
      this.requestedNanos = requestedNanos;
    }
  }

  private record Confirmed(long index, List<ReadRequest> requests) {}

  private final Replica replica;
  private final int retryTicks;
  private List<ReadRequest> waiting = new ArrayList<>();
  private final Map<Long, Round> inFlight = new LinkedHashMap<>();
  private final ArrayDeque<Confirmed> confirmed = new ArrayDeque<>(1);
  private long nextId;

  /** False only if all three queues are empty. Lets most peers skip checking the queues. */
  private boolean mayHaveReads;

  ReadQueue(Replica replica) {
    this.replica = replica;
    this.retryTicks = replica.store().config().election().readIndexRetryTicks();
    // Start from the clock, so that no ID matches a late response from before a restart.
    this.nextId = replica.store().clock().wallMillis() << 20;
  }

  boolean isEmpty() {
    mayHaveReads =
        mayHaveReads && !(waiting.isEmpty() && inFlight.isEmpty() && confirmed.isEmpty());
    return !mayHaveReads;
  }

  void add(ReadRequest request) {
    mayHaveReads = true;
    waiting.add(request);
  }

  /** Sends one ReadIndex request for all waiting reads. */
  void sendReadIndex() {
    if (!mayHaveReads || waiting.isEmpty()) {
      return;
    }
    long id = nextId++;
    List<ReadRequest> lockChecked = new ArrayList<>();
    List<ReadGuard.Replica> guards = new ArrayList<>();
    for (ReadRequest read : waiting) {
      if (read.guard() instanceof ReadGuard.Replica guard && guard.startTs() != 0) {
        lockChecked.add(read);
        guards.add(guard);
      }
    }
    ByteString context = ReadIndexContext.encodeRequest(replica.peerId(), id, guards);
    inFlight.put(id, new Round(waiting, lockChecked, context, replica.host().iterationNanos()));
    waiting = new ArrayList<>();
    replica.node().readIndex(context);
  }

  /** Retries the requests that have gone unanswered for too long. */
  void tick() {
    if (isEmpty()) {
      return;
    }
    for (Round round : inFlight.values()) {
      if (++round.ticks >= retryTicks) {
        round.ticks = 0;
        replica.node().readIndex(round.context);
      }
    }
  }

  void retryAll() {
    inFlight.values().forEach(round -> replica.node().readIndex(round.context));
  }

  /**
   * Handles a ReadIndex response.
   *
   * @return when the request was first sent, to extend the lease; {@code Long.MIN_VALUE} if the
   *     response must not extend it
   */
  long onResponse(ByteString context, long index) {
    ReadIndexContext response = ReadIndexContext.parse(context);
    if (response == null || response.peerId() != replica.peerId()) {
      return Long.MIN_VALUE;
    }
    Round round = inFlight.get(response.id());
    if (round == null) {
      return Long.MIN_VALUE;
    }
    round.index = Math.max(round.index, index);
    if (response.readNumber() == 0) {
      failLockedReads(round, 0, response.locks());
    } else {
      failLockedReads(round, response.readNumber() - 1, response.locks());
      round.answered.set(response.readNumber() - 1);
      if (round.answered.cardinality() < round.lockChecked.size()) {
        return Long.MIN_VALUE;
      }
    }
    inFlight.remove(response.id());
    confirmed.add(new Confirmed(round.index, round.requests));
    return round.ticks == 0 ? round.requestedNanos : Long.MIN_VALUE;
  }

  /**
   * Fails the reads that a memory lock on the leader blocks.
   *
   * @param first the position of the read that the first lock belongs to
   */
  private void failLockedReads(Round round, int first, List<@Nullable LockInfo> locks) {
    for (int i = 0; i < Math.min(locks.size(), round.lockChecked.size() - first); i++) {
      LockInfo lock = locks.get(i);
      ReadRequest read = round.lockChecked.get(first + i);
      if (lock != null && round.requests.remove(read)) {
        read.done().completeExceptionally(replica.store().hooks().lockedError(lock));
      }
    }
  }

  /** Serves the reads whose index is applied. */
  void serveApplied(long appliedIndex, Consumer<ReadRequest> serve) {
    while (mayHaveReads && !confirmed.isEmpty() && confirmed.peekFirst().index() <= appliedIndex) {
      confirmed.removeFirst().requests().forEach(serve);
    }
  }

  void expire(long nowNanos) {
    if (isEmpty()) {
      return;
    }
    waiting.removeIf(request -> failIfExpired(request, nowNanos));
    for (Round round : inFlight.values()) {
      round.requests.removeIf(request -> failIfExpired(request, nowNanos));
    }
    inFlight.values().removeIf(round -> round.requests.isEmpty());
    for (Confirmed round : confirmed) {
      round.requests().removeIf(request -> failIfExpired(request, nowNanos));
    }
  }

  private static boolean failIfExpired(ReadRequest request, long nowNanos) {
    long deadline = request.context().deadlineNanos();
    if (deadline == Long.MAX_VALUE || nowNanos - deadline < 0) {
      return false;
    }
    request.fail(RegionErrors.deadlineExceeded());
    return true;
  }

  /** Fails the reads that have no read index yet. Confirmed ones are still served. */
  void failUnconfirmed(RegionErrorException error) {
    waiting.forEach(request -> request.fail(error));
    waiting.clear();
    inFlight.values().forEach(round -> round.requests.forEach(request -> request.fail(error)));
    inFlight.clear();
  }

  void failAll(RegionErrorException error) {
    failUnconfirmed(error);
    confirmed.forEach(round -> round.requests().forEach(request -> request.fail(error)));
    confirmed.clear();
  }
}
