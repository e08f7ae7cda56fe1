package io.rutile.verify.cluster;

import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.kvrpcpb.Context;
import java.util.List;

/**
 * The part of a table within one region, according to PD.
 *
 * @param context addresses the leader
 * @param start a user key, as is {@code end}
 */
record Slice(Table table, RegionInfo region, Context context, byte[] start, byte[] end) {
  List<String> keys() {
    return table.keysIn(start, end);
  }
}
