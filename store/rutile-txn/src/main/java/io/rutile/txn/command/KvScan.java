package io.rutile.txn.command;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.ScanResponse;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.read.Encoded;
import io.rutile.txn.read.PairEncoder;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.scan.MvccScanner;
import io.rutile.txn.scan.ScanRange;
import java.util.List;

/**
 * Scans a range at a timestamp in either direction, up to a limit. A reverse scan has its exclusive
 * upper bound in start_key and its inclusive lower bound in end_key. A locked key is returned as an
 * error and counts toward the limit; any other error fails the scan. With a sample step of n, every
 * nth key is returned, and locks are ignored.
 */
public final class KvScan implements ReadCommand<Encoded<ScanResponse>> {
  private final ScanRequest request;
  private final byte[] lower;
  private final byte[] upper;
  private final ReadSpec spec;

  public KvScan(ScanRequest request) {
    this.request = request;
    byte[] start = KeyCodec.encodeBound(request.getStartKey().toByteArray());
    byte[] end = KeyCodec.encodeBound(request.getEndKey().toByteArray());
    this.lower = request.getReverse() ? end : start;
    this.upper = request.getReverse() ? start : end;
    ReadSpec requested = ReadSpec.of(request.getVersion(), request.getContext(), false);
    this.spec = request.getSampleStep() == 0 ? requested : requested.withoutLockCheck();
  }

  @Override
  public String tag() {
    return "scan";
  }

  @Override
  public Context context() {
    return request.getContext();
  }

  @Override
  public long readTs() {
    return request.getVersion();
  }

  @Override
  public boolean isShort() {
    return request.getSampleStep() == 0 && Dispatcher.isShortScan(request.getLimit());
  }

  @Override
  public ReadGuard guard() {
    return ReadGuards.of(context(), spec, () -> List.of(new KeyRange(lower, upper)));
  }

  @Override
  public void beforeSnapshot(ConcurrencyManager concurrency) {
    ReadPreparation.prepareRange(concurrency, context(), spec, lower, upper);
  }

  @Override
  public Encoded<ScanResponse> read(ReadEnv env) {
    checkStart(env.snapshot());
    PairEncoder pairs = new PairEncoder(ScanResponse.PAIRS_FIELD_NUMBER, env.memory());
    int step = Math.max(1, request.getSampleStep());
    long limit = Integer.toUnsignedLong(request.getLimit());
    try (MvccScanner rows = open(env)) {
      rows.hold();
      for (long scanned = 0; pairs.count() < limit; scanned++) {
        try {
          if (!rows.next()) {
            break;
          }
          if (scanned % step == 0) {
            byte[] key = KeyCodec.decode(rows.keyAddress(), rows.keyLength());
            pairs.add(key, rows.valueAddress(), rows.valueLength());
          }
        } catch (TxnException e) {
          if (!(e.error() instanceof TxnError.KeyIsLocked)) {
            throw e;
          }
          pairs.add(KvPair.newBuilder().setError(KeyErrors.of(e)).build());
        }
      }
    }
    return pairs.finish(ScanResponse.parser());
  }

  /** A scan may extend past the region, but must start inside it. */
  private void checkStart(RegionSnapshot snapshot) {
    byte[] start = request.getReverse() ? upper : lower;
    if (start.length == 0) {
      return;
    }
    boolean inside =
        Bytes.inRange(start, snapshot.startKey(), snapshot.endKey())
            || (request.getReverse() && isRegionEnd(start, snapshot.endKey()));
    if (!inside) {
      throw RegionErrors.keyNotInRegion(
          start, snapshot.regionId(), snapshot.startKey(), snapshot.endKey());
    }
  }

  /**
   * Whether the bound equals the region's end key. A split at a raw key leaves an end key that is
   * not validly encoded, in which case the next encoded key is equivalent.
   */
  private static boolean isRegionEnd(byte[] bound, byte[] regionEnd) {
    return Bytes.compare(bound, KeyCodec.encodeBound(KeyCodec.decodeBound(regionEnd))) == 0;
  }

  private MvccScanner open(ReadEnv env) {
    ScanRange range =
        new ScanRange(
            lower, upper, request.getKeyOnly(), Integer.toUnsignedLong(request.getLimit()));
    return request.getReverse()
        ? MvccScanner.backward(env.snapshot(), spec, range, env.statistics())
        : MvccScanner.forward(env.snapshot(), spec, range, env.statistics());
  }

  @Override
  public Encoded<ScanResponse> failure(TxnException exception) {
    ScanResponse.Builder response = ScanResponse.newBuilder();
    response.setError(KeyErrors.of(exception));
    return Encoded.of(response.addPairs(KvPair.newBuilder().setError(response.getError())).build());
  }

  @Override
  public Encoded<ScanResponse> regionError(Error error) {
    return Encoded.of(ScanResponse.newBuilder().setRegionError(error).build());
  }
}
