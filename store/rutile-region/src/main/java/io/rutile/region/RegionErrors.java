package io.rutile.region;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.proto.errorpb.BucketVersionNotMatch;
import io.rutile.proto.errorpb.DataIsNotReady;
import io.rutile.proto.errorpb.DiskFull;
import io.rutile.proto.errorpb.EpochNotMatch;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.errorpb.FlashbackInProgress;
import io.rutile.proto.errorpb.FlashbackNotPrepared;
import io.rutile.proto.errorpb.KeyNotInRegion;
import io.rutile.proto.errorpb.MaxTimestampNotSynced;
import io.rutile.proto.errorpb.MismatchPeerId;
import io.rutile.proto.errorpb.NotLeader;
import io.rutile.proto.errorpb.ProposalInMergingMode;
import io.rutile.proto.errorpb.RaftEntryTooLarge;
import io.rutile.proto.errorpb.ReadIndexNotReady;
import io.rutile.proto.errorpb.RecoveryInProgress;
import io.rutile.proto.errorpb.RegionNotFound;
import io.rutile.proto.errorpb.RegionNotInitialized;
import io.rutile.proto.errorpb.ServerIsBusy;
import io.rutile.proto.errorpb.StaleCommand;
import io.rutile.proto.errorpb.StoreNotMatch;
import io.rutile.proto.errorpb.UndeterminedResult;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Factories for the variants of {@code errorpb.Error} that a store returns. Each error has TiKV's
 * code and a non-empty message.
 */
public final class RegionErrors {
  private RegionErrors() {}

  public static RegionErrorException notLeader(long regionId, @Nullable Peer leader) {
    NotLeader.Builder detail = NotLeader.newBuilder().setRegionId(regionId);
    if (leader != null) {
      detail.setLeader(leader);
    }
    String text =
        "peer is not leader for region "
            + regionId
            + (leader == null
                ? ", leader may None"
                : ", leader may Some(" + describe(leader) + ")");
    return retryElsewhere("NotLeader", Error.newBuilder().setNotLeader(detail), text);
  }

  /** NotLeader without a leader hint, so every client tries another peer after a short backoff. */
  public static RegionErrorException corruptReplica(long regionId, String cause) {
    return retryElsewhere(
        "NotLeader",
        Error.newBuilder().setNotLeader(NotLeader.newBuilder().setRegionId(regionId)),
        "the replica of region " + regionId + " on this store is corrupt: " + cause);
  }

  public static RegionErrorException regionNotFound(long regionId) {
    return retryElsewhere(
        "RegionNotFound",
        Error.newBuilder().setRegionNotFound(RegionNotFound.newBuilder().setRegionId(regionId)),
        "region " + regionId + " not found");
  }

  public static RegionErrorException regionNotInitialized(long regionId) {
    return retryLater(
        "RegionNotInitialized",
        Error.newBuilder()
            .setRegionNotInitialized(RegionNotInitialized.newBuilder().setRegionId(regionId)),
        "region " + regionId + " not initialized yet");
  }

  public static RegionErrorException keyNotInRegion(
      byte[] key, long regionId, byte[] start, byte[] end) {
    return retryElsewhere(
        "KeyNotInRegion",
        Error.newBuilder()
            .setKeyNotInRegion(
                KeyNotInRegion.newBuilder()
                    .setKey(UnsafeByteOperations.unsafeWrap(key))
                    .setRegionId(regionId)
                    .setStartKey(UnsafeByteOperations.unsafeWrap(start))
                    .setEndKey(UnsafeByteOperations.unsafeWrap(end))),
        "key "
            + Bytes.hex(key)
            + " is not in region key range ["
            + Bytes.hex(start)
            + ", "
            + Bytes.hex(end)
            + ") for region "
            + regionId);
  }

  /** {@code current} lists this region first, then neighbors that may have been split from it. */
  public static RegionErrorException epochNotMatch(String text, List<Region> current) {
    return retryElsewhere(
        "EpochNotMatch",
        Error.newBuilder()
            .setEpochNotMatch(EpochNotMatch.newBuilder().addAllCurrentRegions(current)),
        "EpochNotMatch " + text);
  }

  public static RegionErrorException serverIsBusy(String reason) {
    return serverIsBusy(ServerIsBusy.newBuilder().setReason(reason).build());
  }

  public static RegionErrorException serverIsBusy(ServerIsBusy detail) {
    return retryLater(
        "ServerIsBusy",
        Error.newBuilder().setServerIsBusy(detail),
        "server is busy: " + detail.getReason());
  }

  public static RegionErrorException deadlineExceeded() {
    return serverIsBusy("deadline is exceeded");
  }

  public static RegionErrorException staleCommand() {
    return retryLater(
        "StaleCommand",
        Error.newBuilder().setStaleCommand(StaleCommand.getDefaultInstance()),
        "stale command");
  }

  public static RegionErrorException storeNotMatch(long requested, long actual) {
    return retryElsewhere(
        "StoreNotMatch",
        Error.newBuilder()
            .setStoreNotMatch(
                StoreNotMatch.newBuilder().setRequestStoreId(requested).setActualStoreId(actual)),
        "to store id " + requested + ", mine " + actual);
  }

  public static RegionErrorException mismatchPeerId(long requested, long actual) {
    return retryElsewhere(
        "MismatchPeerId",
        Error.newBuilder()
            .setMismatchPeerId(
                MismatchPeerId.newBuilder().setRequestPeerId(requested).setStorePeerId(actual)),
        "mismatch peer id " + requested + " != " + actual);
  }

  public static RegionErrorException raftEntryTooLarge(long regionId, long entrySize) {
    return new RegionErrorException(
        "KV:Raftstore:RaftEntryTooLarge",
        ErrorCategory.CALLER,
        Error.newBuilder()
            .setRaftEntryTooLarge(
                RaftEntryTooLarge.newBuilder().setRegionId(regionId).setEntrySize(entrySize))
            .setMessage("raft entry is too large, region " + regionId + ", entry size " + entrySize)
            .build());
  }

  public static RegionErrorException maxTimestampNotSynced() {
    return maxTimestampNotSynced(
        "Prewrite for async commit fails due to potentially stale max timestamp");
  }

  private static RegionErrorException maxTimestampNotSynced(String text) {
    return new RegionErrorException(
        ErrorCodes.STORAGE_MAX_TIMESTAMP_NOT_SYNCED,
        ErrorCategory.RETRY_LATER,
        Error.newBuilder()
            .setMaxTimestampNotSynced(MaxTimestampNotSynced.getDefaultInstance())
            .setMessage(text)
            .build());
  }

  /**
   * Returns the error for an API V2 raw write on a store that cannot get a timestamp from PD. It is
   * MaxTimestampNotSynced, which clients retry.
   */
  public static RegionErrorException noTimestampFromPd() {
    return maxTimestampNotSynced("the store cannot get a timestamp from PD");
  }

  public static RegionErrorException readIndexNotReady(long regionId, String reason) {
    return retryLater(
        "ReadIndexNotReady",
        Error.newBuilder()
            .setReadIndexNotReady(
                ReadIndexNotReady.newBuilder().setReason(reason).setRegionId(regionId)),
        "read index not ready, reason " + reason + ", region " + regionId);
  }

  public static RegionErrorException proposalInMergingMode(long regionId) {
    return retryLater(
        "ProposalInMergingMode",
        Error.newBuilder()
            .setProposalInMergingMode(ProposalInMergingMode.newBuilder().setRegionId(regionId)),
        "region " + regionId + " is in merging mode, can't propose");
  }

  public static RegionErrorException dataIsNotReady(long regionId, long peerId, long safeTs) {
    return retryElsewhere(
        "DataIsNotReady",
        Error.newBuilder()
            .setDataIsNotReady(
                DataIsNotReady.newBuilder()
                    .setRegionId(regionId)
                    .setPeerId(peerId)
                    .setSafeTs(safeTs)),
        "peer "
            + peerId
            + " is not ready, safe_ts "
            + Long.toUnsignedString(safeTs)
            + ", region "
            + regionId);
  }

  public static RegionErrorException diskFull(List<Long> storeIds, String reason) {
    return retryLater(
        "DiskFull",
        Error.newBuilder()
            .setDiskFull(DiskFull.newBuilder().addAllStoreId(storeIds).setReason(reason)),
        "disk full in stores " + storeIds + ": " + reason);
  }

  public static RegionErrorException recoveryInProgress(long regionId) {
    return retryLater(
        "RecoveryInProgress",
        Error.newBuilder()
            .setRecoveryInProgress(RecoveryInProgress.newBuilder().setRegionId(regionId)),
        "region " + regionId + " is in the recovery progress");
  }

  public static RegionErrorException flashbackInProgress(long regionId, long startTs) {
    return retryLater(
        "FlashbackInProgress",
        Error.newBuilder()
            .setFlashbackInProgress(
                FlashbackInProgress.newBuilder()
                    .setRegionId(regionId)
                    .setFlashbackStartTs(startTs)),
        "region "
            + regionId
            + " is in the flashback progress with start_ts "
            + Long.toUnsignedString(startTs));
  }

  public static RegionErrorException flashbackNotPrepared(long regionId) {
    return retryLater(
        "FlashbackNotPrepared",
        Error.newBuilder()
            .setFlashbackNotPrepared(FlashbackNotPrepared.newBuilder().setRegionId(regionId)),
        "region " + regionId + " is not prepared for the flashback");
  }

  public static RegionErrorException bucketVersionNotMatch(Buckets current) {
    BucketVersionNotMatch.Builder detail =
        BucketVersionNotMatch.newBuilder().setVersion(current.version());
    current.bounds().forEach(bound -> detail.addKeys(UnsafeByteOperations.unsafeWrap(bound)));
    return retryElsewhere(
        "BucketVersionNotMatch",
        Error.newBuilder().setBucketVersionNotMatch(detail),
        "bucket version not match, current version " + current.version());
  }

  public static RegionErrorException undeterminedResult(String text) {
    return retryLater(
        "UndeterminedResult",
        Error.newBuilder().setUndeterminedResult(UndeterminedResult.newBuilder().setMessage(text)),
        text);
  }

  public static RegionErrorException missingEpoch() {
    return message(ErrorCodes.RAFTSTORE_UNKNOWN, ErrorCategory.CALLER, "missing epoch!");
  }

  public static RegionErrorException closing() {
    return message(ErrorCodes.STORAGE_CLOSED, ErrorCategory.RETRY_ELSEWHERE, "TiKV is Closing");
  }

  /** An error that has only a message. */
  public static RegionErrorException message(String code, ErrorCategory category, String text) {
    return new RegionErrorException(code, category, Error.newBuilder().setMessage(text).build());
  }

  private static RegionErrorException retryElsewhere(
      String name, Error.Builder error, String text) {
    return new RegionErrorException(
        "KV:Raftstore:" + name, ErrorCategory.RETRY_ELSEWHERE, error.setMessage(text).build());
  }

  private static RegionErrorException retryLater(String name, Error.Builder error, String text) {
    return new RegionErrorException(
        "KV:Raftstore:" + name, ErrorCategory.RETRY_LATER, error.setMessage(text).build());
  }

  private static String describe(Peer peer) {
    return "id: " + peer.getId() + " store_id: " + peer.getStoreId();
  }

  /**
   * Returns the error for a request that can never fit into memory, for responses in which clients
   * check only the region error. It is RaftEntryTooLarge, which clients report instead of retrying.
   */
  public static RegionErrorException requestTooLarge(String message) {
    return new RegionErrorException(
        "KV:Raftstore:RaftEntryTooLarge",
        ErrorCategory.CALLER,
        Error.newBuilder()
            .setRaftEntryTooLarge(RaftEntryTooLarge.getDefaultInstance())
            .setMessage(message)
            .build());
  }
}
