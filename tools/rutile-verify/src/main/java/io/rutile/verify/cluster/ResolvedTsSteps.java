package io.rutile.verify.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.region.observe.RegionObserver;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import io.rutile.verify.trace.Trace;
import io.rutile.verify.trace.Trace.Time;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Records every commit and every resolved ts that a leader announces, and translates each key's
 * history into the actions of {@code specs/ResolvedTs.tla}.
 */
final class ResolvedTsSteps {
  private final Map<byte[], Trace> traces = new TreeMap<>(Bytes.ORDER);
  private final Map<byte[], Set<Long>> commits = new TreeMap<>(Bytes.ORDER);

  /** The highest resolved ts announced for each key since its last commit. */
  private final Map<byte[], Long> announced = new TreeMap<>(Bytes.ORDER);

  /** Creates the observer for one store. */
  RegionObserver observer() {
    return new RegionObserver() {
      @Override
      public void onApplied(List<AppliedBatch> batches) {
        batches.forEach(batch -> batch.modifies().forEach(ResolvedTsSteps.this::onModifyApplied));
      }
    };
  }

  /** Records a commit the first time that any replica applies its write record. */
  private void onModifyApplied(Modify modify) {
    if (!(modify instanceof Modify.Put put) || put.cf() != Cf.WRITE) {
      return;
    }
    Write write = WriteCodec.decode(put.value());
    byte[] key = KeyCodec.truncateTimestamp(put.key());
    long commitTs = KeyCodec.timestamp(put.key());
    boolean changesValue = write.type() == WriteType.PUT || write.type() == WriteType.DELETE;
    if (changesValue && commits.computeIfAbsent(key, any -> new TreeSet<>()).add(commitTs)) {
      Trace trace = traces.computeIfAbsent(key, any -> new Trace());
      Long safeTs = announced.remove(key);
      if (safeTs != null) {
        trace.step("announce", "ts", new Time(safeTs));
      }
      trace.step("commit", "txn", new Time(write.startTs()), "ts", new Time(commitTs));
    }
  }

  /** Records a resolved ts that a region's leader announces. */
  void onResolvedTs(Region region, long safeTs) {
    byte[] start = region.getStartKey().toByteArray();
    byte[] end = region.getEndKey().toByteArray();
    for (byte[] key : traces.keySet()) {
      if (Bytes.inRange(key, start, end)) {
        announced.merge(key, safeTs, Math::max);
      }
    }
  }

  /** Returns the {@code count} longest traces. */
  List<Trace> longestTraces(int count) {
    List<Trace> all = new ArrayList<>(traces.values());
    all.sort(Comparator.comparingInt(Trace::size).reversed());
    return List.copyOf(all.subList(0, Math.min(count, all.size())));
  }
}
