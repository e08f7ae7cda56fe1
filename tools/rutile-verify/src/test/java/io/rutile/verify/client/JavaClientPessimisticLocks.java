package io.rutile.verify.client;

import org.tikv.common.TiSession;
import org.tikv.common.region.TiRegion;
import org.tikv.common.region.TiStore;
import org.tikv.common.util.Pair;
import org.tikv.kvproto.Kvrpcpb.Mutation;
import org.tikv.kvproto.Kvrpcpb.Op;
import org.tikv.kvproto.Kvrpcpb.PessimisticLockRequest;
import org.tikv.kvproto.Kvrpcpb.PessimisticLockResponse;
import org.tikv.kvproto.Kvrpcpb.PrewriteRequest;
import org.tikv.kvproto.Kvrpcpb.PrewriteResponse;
import org.tikv.kvproto.TikvGrpc;
import org.tikv.shade.com.google.protobuf.ByteString;

/**
 * Sends pessimistic lock and prewrite requests, for which TiKV's Java client has no API, over that
 * client's channels and region cache. The client itself commits and resolves the locks.
 */
final class JavaClientPessimisticLocks {
  private final TiSession session;
  private final long lockTtlMillis;

  JavaClientPessimisticLocks(TiSession session, long lockTtlMillis) {
    this.session = session;
    this.lockTtlMillis = lockTtlMillis;
  }

  private Pair<TiRegion, TiStore> locate(ByteString key) {
    return session.getRegionManager().getRegionStorePairByKey(key);
  }

  private TikvGrpc.TikvBlockingStub tikv(TiStore store) {
    return TikvGrpc.newBlockingStub(
        session
            .getChannelFactory()
            .getChannel(store.getAddress(), session.getPDClient().getHostMapping()));
  }

  /** Locks a transaction's primary key, without waiting. */
  PessimisticLockResponse lock(String key, long startTs) {
    ByteString primary = ByteString.copyFromUtf8(key);
    Pair<TiRegion, TiStore> location = locate(primary);
    return tikv(location.second)
        .kvPessimisticLock(
            PessimisticLockRequest.newBuilder()
                .setContext(location.first.getLeaderContext())
                .addMutations(Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(primary))
                .setPrimaryLock(primary)
                .setStartVersion(startTs)
                .setForUpdateTs(startTs)
                .setLockTtl(lockTtlMillis)
                .setIsFirstLock(true)
                .setReturnValues(true)
                .setWaitTimeout(-1)
                .build());
  }

  /** Prewrites a value over the pessimistic lock. */
  PrewriteResponse prewrite(String key, String value, long startTs) {
    ByteString primary = ByteString.copyFromUtf8(key);
    Pair<TiRegion, TiStore> location = locate(primary);
    return tikv(location.second)
        .kvPrewrite(
            PrewriteRequest.newBuilder()
                .setContext(location.first.getLeaderContext())
                .addMutations(
                    Mutation.newBuilder()
                        .setOp(Op.Put)
                        .setKey(primary)
                        .setValue(ByteString.copyFromUtf8(value)))
                .addIsPessimisticLock(true)
                .setPrimaryLock(primary)
                .setStartVersion(startTs)
                .setForUpdateTs(startTs)
                .setLockTtl(lockTtlMillis)
                .build());
  }
}
