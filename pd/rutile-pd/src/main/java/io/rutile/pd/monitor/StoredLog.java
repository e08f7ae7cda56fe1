package io.rutile.pd.monitor;

import io.rutile.base.text.Texts;
import io.rutile.dashboard.DashboardJson;
import io.rutile.meta.MetaKv;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.Comparator;
import java.util.List;

/**
 * A bounded log of records of one type, kept in PD's replicated store so that it survives restarts
 * and leader changes and any member can read it. The keys form a ring of {@code capacity} slots,
 * and a counter selects the next slot to overwrite. Stateless; only the leader's {@link Recorder}
 * appends.
 */
record StoredLog<T>(String name, Class<T> type, int capacity) {
  static final String ROOT = "/rutile/dashboard/";

  /** Blocks until the record is replicated. */
  void append(MetaKv meta, T record) {
    long count = count(meta);
    meta.exempt()
        .commit(
            TxnRequest.newBuilder()
                .addSuccess(MetaKv.putOp(slot(count), DashboardJson.write(record)))
                .addSuccess(MetaKv.putOp(ROOT + name, MetaKv.number(count + 1)))
                .build());
  }

  /**
   * Returns the records, oldest first. A record that cannot be parsed is skipped, since the history
   * is only informational.
   */
  List<T> read(MetaKv meta) {
    return meta.scanPrefix(ROOT + name + "/").stream()
        .sorted(Comparator.comparingLong(KeyValue::getModRevision))
        .flatMap(pair -> DashboardJson.read(pair.getValue().toByteArray(), type).stream())
        .toList();
  }

  private long count(MetaKv meta) {
    byte[] stored = meta.get(ROOT + name);
    return stored == null ? 0 : MetaKv.number(stored);
  }

  private String slot(long number) {
    return Texts.format("%s%s/%04d", ROOT, name, number % capacity);
  }
}
