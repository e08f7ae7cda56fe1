package io.rutile.meta;

import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RangeRequest.SortOrder;
import io.rutile.proto.etcdserverpb.RangeRequest.SortTarget;
import io.rutile.proto.etcdserverpb.RangeResponse;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Serves range reads with etcd's filters, sort orders and limits. */
final class RangeReader {
  private RangeReader() {}

  /** Reads at {@code readRevision}, and reports {@code headerRevision} in the response header. */
  static RangeResponse read(
      MvccState state, RangeRequest request, long readRevision, long headerRevision) {
    RangeResponse.Builder response =
        RangeResponse.newBuilder().setHeader(MvccState.header(headerRevision));
    List<KeyValue> pairs = new ArrayList<>();
    state.forEach(request.getKey(), request.getRangeEnd(), readRevision, pairs::add);
    response.setCount(pairs.size());
    if (request.getCountOnly()) {
      return response.build();
    }
    pairs.removeIf(pair -> !matchesFilters(request, pair));
    sort(request, pairs);
    int limit =
        request.getLimit() > 0 ? (int) Math.min(request.getLimit(), pairs.size()) : pairs.size();
    response.setMore(limit < pairs.size());
    for (KeyValue pair : pairs.subList(0, limit)) {
      response.addKvs(request.getKeysOnly() ? pair.toBuilder().clearValue().build() : pair);
    }
    return response.build();
  }

  private static boolean matchesFilters(RangeRequest request, KeyValue pair) {
    return isWithin(pair.getModRevision(), request.getMinModRevision(), request.getMaxModRevision())
        && isWithin(
            pair.getCreateRevision(),
            request.getMinCreateRevision(),
            request.getMaxCreateRevision());
  }

  private static boolean isWithin(long revision, long min, long max) {
    return (min == 0 || revision >= min) && (max == 0 || revision <= max);
  }

  private static void sort(RangeRequest request, List<KeyValue> pairs) {
    SortTarget target = request.getSortTarget();
    boolean descending = request.getSortOrder() == SortOrder.DESCEND;
    if (target == SortTarget.KEY && !descending) {
      return;
    }
    Comparator<KeyValue> comparator =
        switch (target) {
          case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
          case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
          case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
          case VALUE -> Comparator.comparing(KeyValue::getValue, KeyRanges.ORDER);
          case KEY, UNRECOGNIZED -> Comparator.comparing(KeyValue::getKey, KeyRanges.ORDER);
        };
    pairs.sort(descending ? comparator.reversed() : comparator);
  }
}
