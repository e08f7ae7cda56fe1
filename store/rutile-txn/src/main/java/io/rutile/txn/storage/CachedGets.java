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
 * Serves point gets from the row cache, on the calling thread and without a snapshot. A miss, or
 * any unusual request or region state, takes the general read path, which also reports errors.
 *
 * <p>One instance serves one batch of requests, and is owned by the thread that submits it.
 */
final class CachedGets<Q, R> {
  /**
   * The maximum number of responses. Their memory is not reserved here, so the read pool serves the
   * rest of a huge batch.
   */
  private static final int MAX_RESPONSES = Threshold.of(1024);

  private final RaftKv raftKv;
  private final Function<Q, Context> contexts;
  private final BiFunction<Q, RowCacheReader, @Nullable R> lookup;
  private final List<R> responses;
  private final int[] hits;
  private final int[] misses;
  private int missCount;

  /**
   * The index of the first response that {@link RowCacheReader#validate} has not covered yet. All
   * responses from this index on are for the same region.
   */
  private int firstUnvalidated;

  /**
   * @param lookup serves a request from the row cache, or returns null
   */
  CachedGets(
      RaftKv raftKv,
      int requests,
      Function<Q, Context> contexts,
      BiFunction<Q, RowCacheReader, @Nullable R> lookup) {
    this.raftKv = raftKv;
    this.contexts = contexts;
    this.lookup = lookup;
    this.responses = new ArrayList<>(requests);
    this.hits = new int[requests];
    this.misses = new int[requests];
  }

  /** Serves a single get, or returns null to leave it to the read pool. */
  static <Q, R> @Nullable R getOne(
      RaftKv raftKv,
      Q request,
      Context context,
      BiFunction<Q, RowCacheReader, @Nullable R> lookup) {
    if (context.getReplicaRead() || context.getStaleRead()) {
      return null;
    }
    RowCacheReader rows = raftKv.rowCacheReader(RegionContext.of(context));
    R response = rows == null ? null : lookup.apply(request, rows);
    return response != null && rows != null && rows.validate() ? response : null;
  }

  /** Serves the requests that hit the cache, and returns the positions of the others. */
  int[] run(List<Q> requests, BatchSink<R> sink) {
    RowCacheReader rows = null;
    Context last = null;
    for (int i = 0; i < requests.size(); i++) {
      Q request = requests.get(i);
      Context context = contexts.apply(request);
      if (last == null || !sameRegion(last, context)) {
        validateResponses(rows);
        rows = raftKv.rowCacheReader(RegionContext.of(context));
        last = context;
      }
      R response =
          rows == null
                  || context.getReplicaRead()
                  || context.getStaleRead()
                  || responses.size() == MAX_RESPONSES
              ? null
              : lookup.apply(request, rows);
      if (response == null) {
        misses[missCount++] = i;
      } else {
        hits[responses.size()] = i;
        responses.add(response);
      }
    }
    validateResponses(rows);
    if (!responses.isEmpty()) {
      sink.accept(Arrays.copyOf(hits, responses.size()), responses);
    }
    return Arrays.copyOf(misses, missCount);
  }

  private void validateResponses(@Nullable RowCacheReader rows) {
    if (responses.size() > firstUnvalidated && rows != null && !rows.validate()) {
      for (int i = firstUnvalidated; i < responses.size(); i++) {
        misses[missCount++] = hits[i];
      }
      responses.subList(firstUnvalidated, responses.size()).clear();
    }
    firstUnvalidated = responses.size();
  }

  private static boolean sameRegion(Context a, Context b) {
    return a == b
        || (a.getRegionId() == b.getRegionId()
            && a.getTerm() == b.getTerm()
            && samePeer(a.getPeer(), b.getPeer())
            && sameEpoch(a.getRegionEpoch(), b.getRegionEpoch()));
  }

  private static boolean samePeer(Peer a, Peer b) {
    return a.getId() == b.getId()
        && a.getStoreId() == b.getStoreId()
        && a.getRoleValue() == b.getRoleValue()
        && a.getIsWitness() == b.getIsWitness();
  }

  private static boolean sameEpoch(RegionEpoch a, RegionEpoch b) {
    return a.getVersion() == b.getVersion() && a.getConfVer() == b.getConfVer();
  }
}
