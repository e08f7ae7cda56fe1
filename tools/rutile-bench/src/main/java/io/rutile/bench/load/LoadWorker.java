package io.rutile.bench.load;

import static java.util.Objects.requireNonNull;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One closed-loop client of the benchmark: it sends a batch of requests, waits for all responses,
 * and sends the next batch. At a fixed rate, each batch waits for its scheduled time. A late batch
 * is sent immediately, and its latency is measured from its scheduled time.
 *
 * <p>In transactional mode, each put is a separate transaction. It completes when a client would
 * know that it is committed: after the commit, or after the prewrite with 1PC or async commit. Any
 * remaining commits run in the background.
 *
 * <p>A request that is lost with its stream counts as one error and is resent until it gets a
 * response. All requests are idempotent, and abandoning one could leave a lock behind.
 *
 * <p>Owned by: the event loop that delivers its responses. If they arrive on several event loops,
 * the loop that handles the last outstanding response sends the next batch.
 */
final class LoadWorker {
  /** The state of one request in the batch. */
  private static final class Slot {
    private Operation operation = Operation.GET;
    private byte[][] keys = {};
    private long startTs;

    /** Whether it still needs a commit request. */
    private boolean prewritten;

    private boolean countedAsError;
    private @Nullable Destination destination;

    /**
     * The stream on which the response is expected. The thread that clears it handles the outcome.
     */
    private final AtomicReference<@Nullable BatchStream> pendingStream = new AtomicReference<>();
  }

  private final int workerId;
  private final LoadRun run;
  private final KeyChooser chooser;
  private final Slot[] slots;
  private final AtomicInteger outstanding = new AtomicInteger();
  private boolean committing;
  private long commitTs;
  private long sentNanos;

  /** When the next batch is due. Used only at a fixed rate. */
  private long dueNanos;

  LoadWorker(int workerId, LoadRun run, KeyChooser chooser) {
    this.workerId = workerId;
    this.run = run;
    this.chooser = chooser;
    this.slots = new Slot[run.config().batch()];
    Arrays.setAll(slots, i -> new Slot());
    // Stagger the workers.
    this.dueNanos =
        System.nanoTime() + run.config().batchIntervalNanos() * workerId / run.config().threads();
  }

  /** Starts the next batch, unless the run is over. */
  void sendNextBatch() {
    if (run.isFinished()) {
      run.onWorkerFinished();
      return;
    }
    long now = System.nanoTime();
    long interval = run.config().batchIntervalNanos();
    if (interval == 0) {
      begin(now);
    } else if (dueNanos - now > 0) {
      run.schedule(dueNanos - now, this::sendNextBatch);
    } else {
      dueNanos += interval;
      begin(dueNanos - interval);
    }
  }

  private void begin(long startNanos) {
    for (Slot slot : slots) {
      slot.operation = chooser.nextOperation();
      slot.keys = chooser.keys(slot.operation == Operation.PUT ? run.config().keysPerPut() : 1);
      slot.prewritten = false;
      slot.countedAsError = false;
    }
    committing = false;
    sentNanos = startNanos;
    if (isTransactional()) {
      run.withTimestamps(slots.length, this::sendAll);
    } else {
      sendAll(0);
    }
  }

  private boolean isTransactional() {
    return run.config().mode() == LoadConfig.Mode.TXN;
  }

  /** Called on an event loop. */
  void onResponse(int slotIndex, Response response) {
    slots[slotIndex].pendingStream.setRelease(null);
    switch (run.commands().classify(response)) {
      case DONE -> {
        if (response.hasPrewrite()) {
          onPrewritten(slots[slotIndex], response.getPrewrite());
        } else {
          recordCompletion(slots[slotIndex]);
        }
        onRequestFinished();
      }
      case CONFLICT -> {
        run.measurement().recordRetry();
        onRequestFinished();
      }
      case FAILED -> {
        run.measurement().recordError();
        onRequestFinished();
      }
      case REROUTE ->
          run.retryAfterRegionError(
              requireNonNull(slots[slotIndex].destination),
              response,
              () -> resend(slotIndex),
              this::onRequestFinished);
    }
  }

  /** Resends the requests that a broken stream left without a response. */
  void recoverFrom(BatchStream broken, Throwable cause) {
    for (int i = 0; i < slots.length; i++) {
      int slotIndex = i;
      Slot slot = slots[slotIndex];
      if (slot.pendingStream.compareAndSet(broken, null)) {
        if (!slot.countedAsError) {
          slot.countedAsError = true;
          run.measurement().recordError(cause);
        }
        run.routes().onUnreachable(requireNonNull(slot.destination));
        run.retryAfterBackoff(() -> resend(slotIndex));
      }
    }
  }

  private void recordCompletion(Slot slot) {
    run.measurement().recordSuccess(slot.operation, System.nanoTime() - sentNanos);
  }

  private void onPrewritten(Slot slot, PrewriteResponse response) {
    if (response.getOnePcCommitTs() != 0) {
      recordCompletion(slot);
    } else if (run.config().commit() == LoadConfig.Commit.ASYNC && response.getMinCommitTs() != 0) {
      recordCompletion(slot);
      run.backgroundCommits().send(workerId, slot.keys, slot.startTs, response.getMinCommitTs());
    } else {
      slot.prewritten = true;
    }
  }

  private void onRequestFinished() {
    if (outstanding.decrementAndGet() > 0) {
      return;
    }
    int commits = 0;
    if (!committing) {
      for (Slot slot : slots) {
        commits += slot.prewritten ? 1 : 0;
      }
    }
    if (commits == 0) {
      sendNextBatch();
      return;
    }
    committing = true;
    outstanding.set(commits);
    run.withTimestamps(1, this::sendCommits);
  }

  private void sendAll(long firstTs) {
    outstanding.set(slots.length);
    Map<String, StoreBatch> batches = new LinkedHashMap<>();
    for (int slotIndex = 0; slotIndex < slots.length; slotIndex++) {
      slots[slotIndex].startTs = firstTs + slotIndex;
      add(batches, slotIndex);
    }
    send(batches);
  }

  private void sendCommits(long timestamp) {
    commitTs = timestamp;
    Map<String, StoreBatch> batches = new LinkedHashMap<>();
    for (int slotIndex = 0; slotIndex < slots.length; slotIndex++) {
      if (slots[slotIndex].prewritten) {
        add(batches, slotIndex);
      }
    }
    send(batches);
  }

  private void resend(int slotIndex) {
    Map<String, StoreBatch> batches = new LinkedHashMap<>();
    add(batches, slotIndex);
    send(batches);
  }

  private void add(Map<String, StoreBatch> batches, int slotIndex) {
    Slot slot = slots[slotIndex];
    Destination destination = run.routes().lookup(slot.keys[0]);
    if (destination == null) {
      run.retryAfterLocating(slot.keys[0], () -> resend(slotIndex));
      return;
    }
    StoreBatch batch =
        batches.computeIfAbsent(
            destination.address(), address -> new StoreBatch(run.stream(address, this.workerId)));
    batch.ids.add(BatchStream.id(this.workerId, slotIndex));
    batch.requests.add(request(slot, destination));
    slot.destination = destination;
    slot.pendingStream.setRelease(batch.stream);
  }

  private Request request(Slot slot, Destination destination) {
    Context context = destination.route().context();
    Commands commands = run.commands();
    if (!isTransactional()) {
      return commands.raw(slot.operation, slot.keys[0], context);
    }
    if (slot.operation != Operation.PUT) {
      return commands.read(slot.operation, slot.keys[0], context, slot.startTs);
    }
    byte[][] allKeys = slot.keys;
    slot.keys = destination.keysWithin(allKeys);
    if (committing) {
      if (slot.keys.length < allKeys.length) { // The region has split since the prewrite.
        run.backgroundCommits()
            .send(
                workerId,
                Arrays.copyOfRange(allKeys, slot.keys.length, allKeys.length),
                slot.startTs,
                commitTs);
      }
      return commands.commit(slot.keys, context, slot.startTs, commitTs);
    }
    return commands.prewrite(slot.keys, context, slot.startTs);
  }

  private static void send(Map<String, StoreBatch> batches) {
    batches.values().forEach(batch -> batch.stream.send(batch.requests, batch.ids));
  }

  /** The requests of a batch that go to one store. */
  private static final class StoreBatch {
    private final BatchStream stream;
    private final List<Request> requests = new ArrayList<>();
    private final List<Long> ids = new ArrayList<>();

    StoreBatch(BatchStream stream) {
      this.stream = stream;
    }
  }
}
