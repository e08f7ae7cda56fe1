package io.rutile.txn.storage;

import io.rutile.base.threshold.Threshold;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.txn.groups.TaskPriority;
import io.rutile.txn.read.Read;
import io.rutile.txn.read.ReadExecutor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Runs point gets that arrived together. Gets with the same region and options share one task and
 * one snapshot. A replica or stale read may have to wait for its snapshot, so it runs alone and
 * does not delay the others.
 */
final class GetGroups {
  private static final int INITIAL_READS = Threshold.of(32);

  private record Route(
      long regionId,
      long version,
      long confVer,
      long peerId,
      long storeId,
      long term,
      TaskPriority priority,
      long maxDurationMillis,
      int busyThresholdMillis) {
    static Route of(Context context, TaskPriority priority) {
      return new Route(
          context.getRegionId(),
          context.getRegionEpoch().getVersion(),
          context.getRegionEpoch().getConfVer(),
          context.getPeer().getId(),
          context.getPeer().getStoreId(),
          context.getTerm(),
          priority,
          context.getMaxExecutionDurationMs(),
          context.getBusyThresholdMs());
    }
  }

  private GetGroups() {}

  /**
   * Runs the reads and responds one group at a time.
   *
   * @param indexes the position to report to the sink for each read
   * @param errorResponse builds the response for an internal error
   */
  static <R> void run(
      ReadExecutor executor,
      List<Read<R>> reads,
      int[] indexes,
      BatchSink<R> sink,
      Function<Throwable, R> errorResponse) {
    for (Group<R> group : groups(executor, reads, indexes, sink, errorResponse)) {
      executor.executeAll(group.reads, group);
    }
  }

  private static <R> Collection<Group<R>> groups(
      ReadExecutor executor,
      List<Read<R>> reads,
      int[] indexes,
      BatchSink<R> sink,
      Function<Throwable, R> errorResponse) {
    List<Group<R>> groups = new ArrayList<>();
    Map<Route, Group<R>> byRoute = new LinkedHashMap<>();
    Group<R> last = null;
    for (int i = 0; i < reads.size(); i++) {
      Context context = reads.get(i).context();
      if (reads.size() == 1 || context.getReplicaRead() || context.getStaleRead()) {
        Group<R> group = new Group<>(context, sink, errorResponse);
        group.add(indexes[i], reads.get(i));
        groups.add(group);
        continue;
      }
      // Most batches are for one region, often with the same context in each request.
      if (last == null || !last.context.equals(context)) {
        last =
            byRoute.computeIfAbsent(
                Route.of(context, executor.priorityOf(context)),
                route -> new Group<>(context, sink, errorResponse));
      }
      last.add(indexes[i], reads.get(i));
    }
    groups.addAll(byRoute.values());
    return groups;
  }

  /**
   * The reads of one task, and their unsent responses. Used by the submitting thread, then by the
   * thread that runs the task.
   */
  private static final class Group<R> implements ReadExecutor.Sink<R> {
    private final Context context;
    private final BatchSink<R> sink;
    private final Function<Throwable, R> errorResponse;
    private final List<Read<R>> reads = new ArrayList<>();
    private int[] indexes = new int[INITIAL_READS];
    private List<R> responses = new ArrayList<>();
    private int[] responseIndexes = new int[INITIAL_READS];

    Group(Context context, BatchSink<R> sink, Function<Throwable, R> errorResponse) {
      this.context = context;
      this.sink = sink;
      this.errorResponse = errorResponse;
    }

    void add(int index, Read<R> read) {
      if (reads.size() == indexes.length) {
        indexes = Arrays.copyOf(indexes, 2 * indexes.length);
      }
      indexes[reads.size()] = index;
      reads.add(read);
    }

    @Override
    public void onResponse(int position, R response) {
      if (responses.size() == responseIndexes.length) {
        responseIndexes = Arrays.copyOf(responseIndexes, 2 * responseIndexes.length);
      }
      responseIndexes[responses.size()] = indexes[position];
      responses.add(response);
    }

    @Override
    public void onFailure(int position, Throwable cause) {
      onResponse(position, errorResponse.apply(cause));
    }

    @Override
    public void flush() {
      if (responses.isEmpty()) {
        return;
      }
      List<R> done = responses;
      responses = new ArrayList<>();
      sink.accept(Arrays.copyOf(responseIndexes, done.size()), done);
    }
  }
}
