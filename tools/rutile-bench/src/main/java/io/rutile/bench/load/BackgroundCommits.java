package io.rutile.bench.load;

import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Sends the commit requests that no worker waits for, such as those of async commit. They are
 * resent after a region error or a broken stream: the benchmark resolves no locks, so a leftover
 * lock would block every later use of its key. Thread-safe.
 */
final class BackgroundCommits {
  /**
   * A request ID contains a slot number, normally the request's index in its worker's batch. Slot
   * numbers from this value up denote background commits.
   */
  static final int FIRST_SLOT = 1 << 15;

  private record Commit(int worker, byte[][] keys, long startTs, long commitTs) {}

  private record InFlight(Commit commit, Destination destination, BatchStream stream) {}

  private final LoadRun run;
  private final AtomicInteger sent = new AtomicInteger();
  private final Map<Long, InFlight> inFlight = new ConcurrentHashMap<>();

  BackgroundCommits(LoadRun run) {
    this.run = run;
  }

  /** Commits the keys, which must be sorted, region by region. */
  void send(int worker, byte[][] keys, long startTs, long commitTs) {
    if (keys.length == 0) {
      return;
    }
    Destination destination = run.routes().lookup(keys[0]);
    if (destination == null) {
      run.retryAfterLocating(keys[0], () -> send(worker, keys, startTs, commitTs));
      return;
    }
    byte[][] regionKeys = destination.keysWithin(keys);
    long id =
        BatchStream.id(worker, FIRST_SLOT + Math.floorMod(sent.getAndIncrement(), FIRST_SLOT));
    BatchStream stream = run.stream(destination.address(), worker);
    inFlight.put(
        id, new InFlight(new Commit(worker, regionKeys, startTs, commitTs), destination, stream));
    Request commit =
        run.commands().commit(regionKeys, destination.route().context(), startTs, commitTs);
    stream.send(List.of(commit), List.of(id));
    send(worker, Arrays.copyOfRange(keys, regionKeys.length, keys.length), startTs, commitTs);
  }

  void onResponse(long id, Response response) {
    InFlight request = inFlight.remove(id);
    Commands.Outcome outcome = run.commands().classify(response);
    if (outcome == Commands.Outcome.REROUTE && request != null) {
      run.retryAfterRegionError(
          request.destination, response, () -> send(request.commit), () -> {});
    } else if (outcome != Commands.Outcome.DONE) {
      run.measurement().recordError();
    }
  }

  /** Resends the commits that a broken stream left without a response. */
  void recoverFrom(BatchStream broken) {
    inFlight.forEach((id, request) -> {
      if (request.stream == broken && inFlight.remove(id, request)) {
        run.measurement().recordRetry();
        run.routes().onUnreachable(request.destination);
        run.retryAfterBackoff(() -> send(request.commit));
      }
    });
  }

  private void send(Commit commit) {
    send(commit.worker, commit.keys, commit.startTs, commit.commitTs);
  }
}
