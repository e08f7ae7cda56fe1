package io.rutile.txn.command;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.region.RegionErrors;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.command.action.FlashbackAction;
import io.rutile.txn.command.action.Locks;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Restores the keys of a prepared range to their values at a version, batch by batch, and continues
 * with {@link FlashbackCommit}. Does nothing if the flashback is already committed. Needs no
 * latches, since the region accepts no other writes.
 */
public final class FlashbackRewrite extends Command<FlashbackToVersionResponse> {
  /** The versions are committed without a prewrite, so CDC must treat them as a 1PC commit. */
  private static final WriteBatchData.Flags FLAGS = new WriteBatchData.Flags(true, true);

  private static final int BATCH_KEYS = Threshold.of(256);
  private static final int BATCH_READ_KEYS = Threshold.of(4096);

  /** A batch is one Raft entry, which must have room for one more large value. */
  private static final int BATCH_BYTES = Threshold.of(256 << 10);

  private final FlashbackToVersionRequest request;
  private final byte[] start;
  private final byte[] end;
  private final byte @Nullable [] resumeKey;

  public FlashbackRewrite(FlashbackToVersionRequest request) {
    this(request, null);
  }

  private FlashbackRewrite(FlashbackToVersionRequest request, byte @Nullable [] resumeKey) {
    super("flashback_to_version", request.getContext(), List.of());
    this.request = request;
    this.start = KeyCodec.encodeBound(request.getStartKey().toByteArray());
    this.end = KeyCodec.encodeBound(request.getEndKey().toByteArray());
    this.resumeKey = resumeKey;
  }

  @Override
  public boolean isFlashback() {
    return true;
  }

  @Override
  public WriteResult<FlashbackToVersionResponse> process(CommandEnv env) {
    Requests.checkStartTs(request.getStartTs());
    Requests.checkCommitTs(request.getStartTs(), request.getCommitTs());
    byte[] lockedKey = FlashbackAction.lockedKey(env.snapshot(), start, end, request.getStartTs());
    long runningStartTs = env.snapshot().flashbackStartTs();
    if (lockedKey == null && runningStartTs != 0 && runningStartTs != request.getStartTs()) {
      // Success would end the region's flashback state, which belongs to another flashback.
      throw RegionErrors.flashbackNotPrepared(env.snapshot().regionId());
    }
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      if (!isRestored(env, reader, lockedKey == null ? end : lockedKey)) {
        throw RegionErrors.flashbackNotPrepared(env.snapshot().regionId());
      }
      return lockedKey == null
          ? WriteResult.of(FlashbackToVersionResponse.getDefaultInstance())
          : rewrite(env, reader, lockedKey);
    }
  }

  /**
   * Whether the keys before {@code bound} are unchanged since the target version, or have already
   * been restored by this flashback.
   */
  private boolean isRestored(CommandEnv env, MvccReader reader, byte[] bound) {
    byte[] changedKey =
        FlashbackAction.firstChangedKey(env.snapshot(), start, bound, request.getVersion());
    return changedKey == null
        || reader.commitRecord(changedKey, request.getStartTs()).committedTs() != 0;
  }

  private WriteResult<FlashbackToVersionResponse> rewrite(
      CommandEnv env, MvccReader reader, byte[] firstKey) {
    TxnChanges changes = new TxnChanges();
    byte[] nextKey = resumeKey == null ? FlashbackAction.keyAfterVersions(firstKey) : resumeKey;
    byte[] key = FlashbackAction.nextKey(env.snapshot(), nextKey, end);
    for (int keysRead = 0;
        key != null
            && keysRead < BATCH_READ_KEYS
            && changes.modifies().size() < BATCH_KEYS
            && changes.sizeBytes() < BATCH_BYTES;
        keysRead++) {
      boolean isLocked = Locks.ownedBy(reader.loadLock(key), request.getStartTs()) != null;
      if (!isLocked
          && !FlashbackAction.rewrite(
              changes,
              reader,
              key,
              request.getStartTs(),
              request.getCommitTs(),
              request.getVersion())) {
        break;
      }
      nextKey = FlashbackAction.keyAfterVersions(key);
      key = FlashbackAction.nextKey(env.snapshot(), nextKey, end);
    }
    return WriteResult.<FlashbackToVersionResponse>builder()
        .changes(changes)
        .flags(FLAGS)
        .next(
            key == null
                ? new FlashbackCommit(request, firstKey)
                : new FlashbackRewrite(request, nextKey))
        .build(FlashbackToVersionResponse.getDefaultInstance());
  }

  @Override
  public FlashbackToVersionResponse failure(TxnException exception) {
    return FlashbackToVersionResponse.newBuilder().setError(exception.error().text()).build();
  }

  @Override
  public FlashbackToVersionResponse regionError(Error error) {
    return FlashbackToVersionResponse.newBuilder().setRegionError(error).build();
  }
}
