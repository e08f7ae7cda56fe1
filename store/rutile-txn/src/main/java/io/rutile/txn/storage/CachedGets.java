package io.rutile.txn.storage;

import io.rutile.base.threshold.Threshold;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.region.RaftKv;
import io.rutile.region.RegionContext;
import io.rutile.region.RowCacheReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Answers point gets from the row cache, on the calling thread and without a snapshot. A miss, or
 * any unusual request or region state, takes the general read path, which also reports errors.
 *
 * <p>One instance serves one frame; owned by the thread that submits it.
 */
final class CachedGets<Q, R> {
  /**
   * The maximum number of responses. Their memory is not reserved here, so the read pool serves the
   * rest of a huge frame.
   */
  private static final int RESPONSES_MAX = Threshold.of(1024);

  private final RaftKv raftKv;
  private final Function<Q, Context> contexts;
  private final BiFunction<Q, RowCacheReader, @Nullable R> answer;
  private final List<R> responses;
  private final int[] answered;
  private final int[] left;
  private int leftCount;

  /**
   * The index of the first response whose read has not been validated yet. The responses from there
   * on are all for one region.
   */
  private int runStart;

  /**
   * @param answer serves a request from the row cache, or returns null
   */
  CachedGets(
      RaftKv raftKv,
      int requests,
      Function<Q, Context> contexts,
      BiFunction<Q, RowCacheReader, @Nullable R> answer) {
    this.raftKv = raftKv;
    this.contexts = contexts;
    this.answer = answer;
    this.responses = new ArrayList<>(requests);
    this.answered = new int[requests];
    this.left = new int[requests];
  }

  /** Serves a single get, or returns null to leave it to the read pool. */
  static <Q, R> @Nullable R one(
      RaftKv raftKv,
      Q request,
      Context context,
      BiFunction<Q, RowCacheReader, @Nullable R> answer) {
    if (context.getReplicaRead() || context.getStaleRead()) {
      return null;
    }
    RowCacheReader rows = raftKv.rowCacheReader(RegionContext.of(context));
    R response = rows == null ? null : answer.apply(request, rows);
    return response != null && rows != null && rows.confirm() ? response : null;
  }

  /** Serves the requests that hit the cache, and returns the positions of the others. */
  int[] run(List<Q> requests, BatchSink<R> sink) {
    RowCacheReader rows = null;
    Context last = null;
    for (int i = 0; i < requests.size(); i++) {
      Q request = requests.get(i);
      Context context = contexts.apply(request);
      if (last == null || !sameRegion(last, context)) {
        endRun(rows);
        rows = raftKv.rowCacheReader(RegionContext.of(context));
        last = context;
      }
      R response =
          rows == null
                  || context.getReplicaRead()
                  || context.getStaleRead()
                  || responses.size() == RESPONSES_MAX
              ? null
              : answer.apply(request, rows);
      if (response == null) {
        left[leftCount++] = i;
      } else {
        answered[responses.size()] = i;
        responses.add(response);
      }
    }
    endRun(rows);
    if (!responses.isEmpty()) {
      sink.accept(Arrays.copyOf(answered, responses.size()), responses);
    }
    return Arrays.copyOf(left, leftCount);
  }

  private void endRun(@Nullable RowCacheReader rows) {
    if (responses.size() > runStart && rows != null && !rows.confirm()) {
      for (int i = runStart; i < responses.size(); i++) {
        left[leftCount++] = answered[i];
      }
      responses.subList(runStart, responses.size()).clear();
    }
    runStart = responses.size();
  }

  private static boolean sameRegion(Context one, Context other) {
    return one == other
        || (one.getRegionId() == other.getRegionId()
            && one.getTerm() == other.getTerm()
            && samePeer(one.getPeer(), other.getPeer())
            && sameEpoch(one.getRegionEpoch(), other.getRegionEpoch()));
  }

  private static boolean samePeer(Peer one, Peer other) {
    return one.getId() == other.getId()
        && one.getStoreId() == other.getStoreId()
        && one.getRoleValue() == other.getRoleValue()
        && one.getIsWitness() == other.getIsWitness();
  }

  private static boolean sameEpoch(RegionEpoch one, RegionEpoch other) {
    return one.getVersion() == other.getVersion() && one.getConfVer() == other.getConfVer();
  }
}
