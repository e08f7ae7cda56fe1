package io.rutile.verify.cluster;

import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.kvrpcpb.Context;
import java.util.List;

/**
 * The part of a table within one region, according to PD.
 *
 * @param context the request context for the region's leader
 * @param start the inclusive start, as a user key
 * @param end the exclusive end, as a user key
 */
record Slice(Table table, RegionInfo region, Context context, byte[] start, byte[] end) {
  List<String> keys() {
    return table.keysIn(start, end);
  }
}
