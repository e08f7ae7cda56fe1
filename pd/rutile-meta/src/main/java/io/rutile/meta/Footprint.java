package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.base.gap.GapRecord;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The memory that PD's metadata uses, or that a write may add.
 *
 * @param totalBytes the heap usage, including MVCC history
 * @param liveBytes the heap usage excluding history; compaction cannot free it
 * @param essentialBytes the part of {@code liveBytes} that running servers depend on: leases, their
 *     keys, the keys through which TiDB and its tools coordinate, and the bounded list of {@link
 *     GapRecord}s
 * @param dataBytes the total length of the live keys and values
 * @param parsedBytes an allowance for the objects that the leader parses from live values, which
 *     the other components exclude
 */
public record Footprint(
    long totalBytes, long liveBytes, long essentialBytes, long dataBytes, long parsedBytes) {
  static final Footprint NONE = new Footprint(0, 0, 0, 0, 0);

  public static final Footprint LEASE = new Footprint(256, 256, 256, 0, 0);

  private static final ByteString TIDB = ByteString.copyFromUtf8("/tidb/");
  private static final ByteString TOPOLOGY = ByteString.copyFromUtf8("/topology/");
  private static final ByteString GAPS = ByteString.copyFromUtf8(GapRecord.HISTORY_PREFIX);

  /** Returns the footprint of a key, given its newest version and its size including history. */
  public static Footprint of(@Nullable KeyValue newest, long totalBytes) {
    if (newest == null) {
      return new Footprint(totalBytes, 0, 0, 0, 0);
    }
    ByteString key = newest.getKey();
    long live = KeyHistory.KEY_OVERHEAD_BYTES + KeyHistory.heapBytes(newest);
    boolean essential =
        newest.getLease() != 0
            || key.startsWith(TIDB)
            || key.startsWith(TOPOLOGY)
            || key.startsWith(GAPS);
    long data = (long) key.size() + newest.getValue().size();
    return new Footprint(
        totalBytes, live, essential ? live : 0, data, ParsedValueSize.bytes(newest));
  }

  /** Returns an upper bound on what a transaction adds to the state, whichever branches run. */
  static Footprint growth(MvccState state, TxnRequest request) {
    Footprint sum = NONE;
    for (List<RequestOp> branch : List.of(request.getSuccessList(), request.getFailureList())) {
      for (RequestOp op : branch) {
        if (op.hasRequestTxn()) {
          sum = sum.plus(growth(state, op.getRequestTxn()));
        } else if (op.hasRequestPut()) {
          sum = sum.plus(growth(state, op.getRequestPut()));
        }
      }
    }
    return sum;
  }

  private static Footprint growth(MvccState state, PutRequest put) {
    KeyValue old = state.get(put.getKey(), Long.MAX_VALUE);
    KeyValue next = TxnRun.newVersion(put, old, 0);
    long total = KeyHistory.heapBytes(next) + (old == null ? KeyHistory.KEY_OVERHEAD_BYTES : 0);
    Footprint after = of(next, total);
    Footprint before = of(old, 0);
    long live = Math.max(0, after.liveBytes - before.liveBytes);
    long data = Math.max(0, after.dataBytes - before.dataBytes);
    long parsed = Math.max(0, after.parsedBytes - before.parsedBytes);
    return new Footprint(total, live, after.essentialBytes > 0 ? live : 0, data, parsed);
  }

  /** Returns the heap usage that only deleting keys can free. */
  public long retainedBytes() {
    return liveBytes + parsedBytes;
  }

  /** Returns the heap usage that a compaction can free. */
  public long historyBytes() {
    return totalBytes - liveBytes;
  }

  public Footprint plus(Footprint other) {
    return plus(other, 1);
  }

  Footprint plus(Footprint other, long factor) {
    return new Footprint(
        totalBytes + factor * other.totalBytes,
        liveBytes + factor * other.liveBytes,
        essentialBytes + factor * other.essentialBytes,
        dataBytes + factor * other.dataBytes,
        parsedBytes + factor * other.parsedBytes);
  }

  Footprint minus(Footprint other) {
    return plus(other, -1);
  }
}
