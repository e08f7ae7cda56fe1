package io.rutile.txn.raw;

import io.rutile.base.error.Async;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.region.RegionErrors;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Batches raw puts that arrived together. Puts with the same context and CF become one write, and
 * so one proposal. Each put gets the response that it would have had alone: if the region rejects
 * the write because of a single put, the puts are retried one by one.
 *
 * <p>Used by the thread that submits the puts; the writes complete on any thread.
 */
final class RawPuts {
  /** The size limit of one write; a larger put is written alone. */
  private static final int MAX_WRITE_BYTES = Threshold.of(256 << 10);

  private record Route(Context context, String cfName) {}

  private static final class Group {
    final Route route;
    final Cf cf;
    final List<RawChange> changes = new ArrayList<>();
    final List<Integer> positions = new ArrayList<>();
    long bytes;

    Group(Route route, Cf cf) {
      this.route = route;
      this.cf = cf;
    }

    boolean accepts(RawPut put) {
      return bytes + put.sizeBytes() <= MAX_WRITE_BYTES
          && route.context == put.context()
          && route.cfName.equals(put.cf());
    }

    void add(int position, RawChange change) {
      positions.add(position);
      changes.add(change);
      bytes += change.sizeBytes();
    }
  }

  private final RawService service;
  private final List<RawPut> puts;
  private final BiConsumer<int[], List<RawPutResponse>> sink;

  RawPuts(RawService service, List<RawPut> puts, BiConsumer<int[], List<RawPutResponse>> sink) {
    this.service = service;
    this.puts = puts;
    this.sink = sink;
  }

  static RawPutResponse errorResponse(String text) {
    return RawPutResponse.newBuilder().setError(text).build();
  }

  void run() {
    List<Group> groups = new ArrayList<>(1);
    Map<Route, Group> openGroups = new HashMap<>();
    Group last = null;
    for (int i = 0; i < puts.size(); i++) {
      RawPut put = puts.get(i);
      try {
        RawChange change = service.toChange(put);
        // Most batches are for one region, with the same context in each request.
        if (last == null || !last.accepts(put)) {
          Route route = new Route(put.context(), put.cf());
          last = openGroups.get(route);
          if (last == null || last.bytes + put.sizeBytes() > MAX_WRITE_BYTES) {
            last = new Group(route, service.resolveCf(put.cf()));
            openGroups.put(route, last);
            groups.add(last);
          }
        }
        last.add(i, change);
      } catch (RawException e) {
        sink.accept(new int[] {i}, List.of(errorResponse(String.valueOf(e.getMessage()))));
      }
    }
    groups.forEach(this::write);
  }

  private void write(Group group) {
    Async.whenComplete(
        service.write(
            new RawWriteRequest<>(
                "raw_put",
                group.route.context,
                group.cf,
                group.changes,
                group.changes.size(),
                RawPutResponse.getDefaultInstance(),
                error -> RawPutResponse.newBuilder().setRegionError(error).build(),
                RawPuts::errorResponse)),
        (response, failure) -> onWritten(group, response, failure));
  }

  private void onWritten(Group group, RawPutResponse response, @Nullable Throwable failure) {
    if (failure != null) {
      Error undetermined =
          RegionErrors.undeterminedResult(
                  "raw_put failed with an internal error: " + Async.unwrap(failure))
              .error();
      respond(group, RawPutResponse.newBuilder().setRegionError(undetermined).build());
    } else if (group.changes.size() > 1 && mayBeCausedByOnePut(response.getRegionError())) {
      writeOneByOne(group);
    } else {
      respond(group, response);
    }
  }

  /** Whether a single put may have caused the error, in which case nothing was written. */
  private static boolean mayBeCausedByOnePut(Error error) {
    return error.hasKeyNotInRegion() || error.hasRaftEntryTooLarge();
  }

  private void writeOneByOne(Group group) {
    for (int i = 0; i < group.changes.size(); i++) {
      Group single = new Group(group.route, group.cf);
      single.add(group.positions.get(i), group.changes.get(i));
      write(single);
    }
  }

  private void respond(Group group, RawPutResponse response) {
    int[] positions = group.positions.stream().mapToInt(Integer::intValue).toArray();
    sink.accept(positions, Collections.nCopies(positions.length, response));
  }
}
