package io.rutile.txn.command;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.MvccGetByKeyResponse;
import io.rutile.region.ReadGuard;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccInfos;

/** Returns all MVCC records of a key except shared locks, for debugging. */
public final class MvccGetByKey implements ReadCommand<MvccGetByKeyResponse> {
  private final MvccGetByKeyRequest request;

  public MvccGetByKey(MvccGetByKeyRequest request) {
    this.request = request;
  }

  @Override
  public String tag() {
    return "key_mvcc";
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
  public MvccGetByKeyResponse read(ReadEnv env) {
    byte[] key = KeyCodec.encode(request.getKey().toByteArray());
    return MvccGetByKeyResponse.newBuilder()
        .setInfo(MvccInfos.of(env.snapshot(), key, env.statistics(), env.memory()))
        .build();
  }

  @Override
  public MvccGetByKeyResponse failure(TxnException exception) {
    return MvccGetByKeyResponse.newBuilder().setError(exception.error().text()).build();
  }

  @Override
  public MvccGetByKeyResponse regionError(Error error) {
    return MvccGetByKeyResponse.newBuilder().setRegionError(error).build();
  }
}
