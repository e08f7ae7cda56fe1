package io.rutile.txn.command;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.MvccGetByStartTsRequest;
import io.rutile.proto.kvrpcpb.MvccGetByStartTsResponse;
import io.rutile.proto.kvrpcpb.MvccInfo;
import io.rutile.region.ReadGuard;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccInfos;

/**
 * Returns the MVCC records of the first key that a transaction wrote, for debugging. Scans the
 * region from its start.
 */
public final class MvccGetByStartTs implements ReadCommand<MvccGetByStartTsResponse> {
  private final MvccGetByStartTsRequest request;

  public MvccGetByStartTs(MvccGetByStartTsRequest request) {
    this.request = request;
  }

  @Override
  public String tag() {
    return "start_ts_mvcc";
  }

  @Override
  public Context context() {
    return request.getContext();
  }

  @Override
  public boolean needsPessimisticLocks() {
    return true;
  }

  @Override
  public ReadGuard guard() {
    return ReadGuard.LEADER;
  }

  /** Reads raw records rather than at a timestamp, so there is nothing to prepare. */
  @Override
  public void beforeSnapshot(ConcurrencyManager concurrency) {}

  @Override
  public MvccGetByStartTsResponse read(ReadEnv env) {
    byte[] key = MvccInfos.findKey(env.snapshot(), request.getStartTs(), env.statistics());
    MvccGetByStartTsResponse.Builder response = MvccGetByStartTsResponse.newBuilder();
    if (key == null) {
      return response.setInfo(MvccInfo.getDefaultInstance()).build();
    }
    return response
        .setKey(unsafeWrap(KeyCodec.decode(key)))
        .setInfo(MvccInfos.of(env.snapshot(), key, env.statistics(), env.memory()))
        .build();
  }

  @Override
  public MvccGetByStartTsResponse failure(TxnException exception) {
    return MvccGetByStartTsResponse.newBuilder().setError(exception.error().text()).build();
  }

  @Override
  public MvccGetByStartTsResponse regionError(Error error) {
    return MvccGetByStartTsResponse.newBuilder().setRegionError(error).build();
  }
}
