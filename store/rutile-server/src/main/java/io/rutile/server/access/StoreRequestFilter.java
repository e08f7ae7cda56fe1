package io.rutile.server.access;

import static io.rutile.server.access.TenantKeys.readable;
import static io.rutile.server.access.TenantKeys.writable;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusRequest;
import io.rutile.proto.kvrpcpb.BufferBatchGetRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CleanupRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.RawBatchDeleteRequest;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawBatchScanRequest;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawChecksumRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRangeRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.rpc.access.Caller;
import io.rutile.rpc.access.KeySet;
import io.rutile.rpc.access.RequestFilter;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Confines a tenant's requests to its keys, for RPCs and BatchCommands items alike. A request type
 * that is not listed here is refused. That includes coprocessor requests, whose plans can read
 * beyond their ranges. Immutable.
 */
public final class StoreRequestFilter implements RequestFilter {
  private final TenantScans scans;
  private final TenantLocks locks;

  /** {@code regions} looks up this store's regions by ID. */
  public StoreRequestFilter(Transactions transactions, LongFunction<Optional<Region>> regions) {
    this.scans = new TenantScans(regions);
    this.locks = new TenantLocks(transactions);
  }

  @Override
  public Message confine(Caller tenant, Message request) {
    return switch (request) {
      case ScanRequest scan -> scans.confine(tenant, scan);
      case ScanLockRequest scan -> scans.confine(tenant, scan);
      case RawScanRequest scan -> scans.confine(tenant, scan);
      case CheckTxnStatusRequest check -> locks.confine(tenant, check);
      case CheckSecondaryLocksRequest check -> locks.confine(tenant, check);
      case ResolveLockRequest resolve -> locks.confine(tenant, resolve);
      case PessimisticRollbackRequest rollback -> locks.confine(tenant, rollback);
      // A pipelined transaction sends this hint. It names no keys, so it cannot be verified.
      case BroadcastTxnStatusRequest hint -> hint.toBuilder().clearTxnStatus().build();
      default -> {
        check(tenant, request);
        yield request;
      }
    };
  }

  private static void check(Caller tenant, Message request) {
    switch (request) {
      case GetRequest get -> readable(tenant).require(get.getKey());
      case BatchGetRequest get -> readable(tenant).require(get.getKeysList());
      case PrewriteRequest prewrite -> {
        checkLocking(tenant, prewrite.getMutationsList(), prewrite.getPrimaryLock());
        writable(tenant).require(prewrite.getSecondariesList());
      }
      case CommitRequest commit -> writable(tenant).require(commit.getKeysList());
      case PessimisticLockRequest lock ->
          checkLocking(tenant, lock.getMutationsList(), lock.getPrimaryLock());
      case FlushRequest flush ->
          checkLocking(tenant, flush.getMutationsList(), flush.getPrimaryKey());
      case BufferBatchGetRequest uncommitted -> writable(tenant).require(uncommitted.getKeysList());
      case TxnHeartBeatRequest heartbeat -> writable(tenant).require(heartbeat.getPrimaryLock());
      case BatchRollbackRequest rollback -> writable(tenant).require(rollback.getKeysList());
      case CleanupRequest cleanup -> writable(tenant).require(cleanup.getKey());
      case DeleteRangeRequest delete ->
          writable(tenant).require(delete.getStartKey(), delete.getEndKey());
      case MvccGetByKeyRequest history -> readable(tenant).require(history.getKey());
      case SplitRegionRequest split -> checkSplit(tenant, split);
      case ChangeDataRequest feed -> checkFeed(tenant, feed);
      default -> checkRaw(tenant, request);
    }
  }

  private static void checkRaw(Caller tenant, Message request) {
    switch (request) {
      case RawGetRequest get -> readable(tenant).inColumnFamily(get.getCf()).require(get.getKey());
      case RawBatchGetRequest get ->
          readable(tenant).inColumnFamily(get.getCf()).require(get.getKeysList());
      case RawGetKeyTTLRequest get ->
          readable(tenant).inColumnFamily(get.getCf()).require(get.getKey());
      case RawBatchScanRequest scan ->
          checkRanges(
              readable(tenant).inColumnFamily(scan.getCf()),
              scan.getRangesList(),
              scan.getReverse());
      case RawChecksumRequest checksum ->
          checkRanges(readable(tenant), checksum.getRangesList(), false);
      case RawPutRequest put -> writable(tenant).inColumnFamily(put.getCf()).require(put.getKey());
      case RawBatchPutRequest put -> {
        TenantKeys keys = writable(tenant).inColumnFamily(put.getCf());
        put.getPairsList().forEach(pair -> keys.require(pair.getKey()));
      }
      case RawCASRequest cas -> writable(tenant).inColumnFamily(cas.getCf()).require(cas.getKey());
      case RawDeleteRequest delete ->
          writable(tenant).inColumnFamily(delete.getCf()).require(delete.getKey());
      case RawBatchDeleteRequest delete ->
          writable(tenant).inColumnFamily(delete.getCf()).require(delete.getKeysList());
      case RawDeleteRangeRequest delete ->
          writable(tenant)
              .inColumnFamily(delete.getCf())
              .require(delete.getStartKey(), delete.getEndKey());
      default -> throw RequestFilter.unsupportedRequest(tenant, request);
    }
  }

  /**
   * Also checks the primary key. If it belonged to another tenant, resolving these locks would act
   * on that tenant's key.
   */
  private static void checkLocking(Caller tenant, List<Mutation> mutations, ByteString primary) {
    TenantKeys keys = writable(tenant);
    for (Mutation mutation : mutations) {
      keys.require(mutation.getKey());
    }
    keys.require(primary);
  }

  private static void checkRanges(
      TenantKeys keys, List<io.rutile.proto.kvrpcpb.KeyRange> ranges, boolean reverse) {
    for (var range : ranges) {
      if (reverse) {
        keys.require(range.getEndKey(), range.getStartKey());
      } else {
        keys.require(range.getStartKey(), range.getEndKey());
      }
    }
  }

  /**
   * Checks a split request. Tenants may split regions, because client-go does so before it commits
   * a very large transaction.
   */
  @SuppressWarnings("deprecation") // Old clients use the deprecated split_key field.
  private static void checkSplit(Caller tenant, SplitRegionRequest split) {
    writable(tenant)
        .require(
            split.getSplitKeysCount() > 0
                ? split.getSplitKeysList()
                : List.of(split.getSplitKey()));
  }

  /** Checks a CDC request, whose bounds are encoded keys. */
  private static void checkFeed(Caller tenant, ChangeDataRequest feed) {
    if (feed.hasDeregister() || feed.hasNotifyTxnStatus()) {
      return;
    }
    List<KeyRange> encoded =
        tenant.privileges().readable().ranges().stream()
            .map(range ->
                new KeyRange(
                    KeyCodec.encodeBound(range.start()), KeyCodec.encodeBound(range.end())))
            .toList();
    new TenantKeys(tenant, KeySet.of(encoded), "watch")
        .require(feed.getStartKey(), feed.getEndKey());
  }
}
