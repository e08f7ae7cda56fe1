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
 * The first half of pessimistic transactions, which the official Java client leaves to its users:
 * its own messages over its own channels to the regions that it finds. The second half, and whoever
 * meets the locks, is the client itself.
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

  /** Locks the primary key of a transaction, or gives the reason why not at once. */
  PessimisticLockResponse lock(String key, long startTs) {
    ByteString primary = ByteString.copyFromUtf8(key);
    Pair<TiRegion, TiStore> where = locate(primary);
    return tikv(where.second)
        .kvPessimisticLock(
            PessimisticLockRequest.newBuilder()
                .setContext(where.first.getLeaderContext())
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

  /** Makes the lock one of a new value. */
  PrewriteResponse prewrite(String key, String value, long startTs) {
    ByteString primary = ByteString.copyFromUtf8(key);
    Pair<TiRegion, TiStore> where = locate(primary);
    return tikv(where.second)
        .kvPrewrite(
            PrewriteRequest.newBuilder()
                .setContext(where.first.getLeaderContext())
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
