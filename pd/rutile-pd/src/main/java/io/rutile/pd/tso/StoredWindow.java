package io.rutile.pd.tso;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.error.ErrorCategory;
import io.rutile.meta.MetaKv;
import io.rutile.proto.etcdserverpb.Compare;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import java.util.HexFormat;

/**
 * The TSO window in the replicated store, as 8 big-endian bytes of nanoseconds, like TiKV's PD. A
 * save is conditional on the stored bound being smaller, evaluated in log order, so that a delayed
 * save from an earlier term cannot move the bound back.
 */
public final class StoredWindow implements TimestampWindow {
  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final int MAX_SHOWN_BYTES = 16;

  private final MetaKv meta;
  private final String path;

  public StoredWindow(MetaKv meta, String path) {
    this.meta = meta.exempt();
    this.path = path;
  }

  /**
   * @throws TsoException if the stored value is invalid
   */
  @Override
  public long load() {
    byte[] saved = meta.get(path);
    if (saved == null) {
      return 0;
    }
    if (saved.length != Long.BYTES || MetaKv.number(saved) < 0) {
      throw new TsoException(
          ErrorCategory.CORRUPTION,
          "load timestamp failed: "
              + path
              + " is not a valid time: "
              + HexFormat.of().formatHex(saved, 0, Math.min(saved.length, MAX_SHOWN_BYTES)));
    }
    return Math.ceilDiv(MetaKv.number(saved), NANOS_PER_MILLI);
  }

  @Override
  public void save(long boundMillis) {
    if (boundMillis > Long.MAX_VALUE / NANOS_PER_MILLI) {
      throw new TsoException(
          ErrorCategory.CORRUPTION,
          "save timestamp failed: " + boundMillis + " ms is out of range");
    }
    byte[] value = MetaKv.number(boundMillis * NANOS_PER_MILLI);
    Compare smaller =
        Compare.newBuilder()
            .setKey(MetaKv.key(path))
            .setTarget(Compare.CompareTarget.VALUE)
            .setValue(UnsafeByteOperations.unsafeWrap(value))
            .setResult(Compare.CompareResult.LESS)
            .build();
    RequestOp put = MetaKv.putOp(path, value);
    TxnRequest createTxn =
        TxnRequest.newBuilder().addCompare(MetaKv.absent(path)).addSuccess(put).build();
    TxnRequest updateTxn = TxnRequest.newBuilder().addCompare(smaller).addSuccess(put).build();
    if (!meta.commit(updateTxn) && !meta.commit(createTxn)) {
      throw new TsoException(
          ErrorCategory.RETRY_ELSEWHERE,
          "save timestamp failed: a later window is saved, this member is not leader anymore");
    }
  }
}
