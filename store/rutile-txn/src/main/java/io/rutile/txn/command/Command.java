package io.rutile.txn.command;

import com.google.protobuf.Message;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.txn.error.TxnException;
import java.util.List;

/**
 * A transactional command that the scheduler runs: a write, or a read-only step of one. The
 * scheduler acquires the latches of {@link #latchKeys()}, takes a snapshot, calls {@link #process},
 * proposes the resulting changes and responds.
 *
 * @param <R> the response message
 */
public abstract sealed class Command<R extends Message>
    permits AcquirePessimisticLock,
        BatchRollback,
        CheckSecondaryLocks,
        CheckTxnStatus,
        Cleanup,
        Commit,
        FlashbackCommit,
        FlashbackEndCheck,
        FlashbackPrepare,
        FlashbackRewrite,
        FlashbackRollbackLocks,
        Flush,
        PessimisticRollback,
        PessimisticRollbackScan,
        Prewrite,
        ReplicateLocks,
        ResolveLock,
        ResolveLockLite,
        ResolveLockScan,
        TxnHeartBeat {

  /** The approximate size of a lock or write record without a value. */
  private static final int RECORD_BYTES = 64;

  private final String tag;
  private final Context context;
  private final List<byte[]> latchKeys;
  private final long writeBytes;

  /** For a command that writes no values. */
  Command(String tag, Context context, List<byte[]> latchKeys) {
    this(tag, context, latchKeys, 0);
  }

  Command(String tag, Context context, List<byte[]> latchKeys, long valueBytes) {
    this.tag = tag;
    this.context = context;
    this.latchKeys = latchKeys;
    long bytes = valueBytes;
    for (byte[] key : latchKeys) {
      bytes += key.length + RECORD_BYTES;
    }
    this.writeBytes = bytes;
  }

  /** The name that metrics and logs use for this kind of command. */
  public final String tag() {
    return tag;
  }

  public final Context context() {
    return context;
  }

  /**
   * The encoded keys to latch; empty for a flashback step or a scan that prepares another command.
   */
  public final List<byte[]> latchKeys() {
    return latchKeys;
  }

  /** Approximate bytes that this command adds to the pending writes of the scheduler. */
  public final long writeBytes() {
    return writeBytes;
  }

  /** The transaction's start_ts if it sends such commands in parallel batches, otherwise 0. */
  public long batchStartTs() {
    return 0;
  }

  /**
   * Whether the command can be tried on an event loop: it reads only its own keys, and has no side
   * effects if a read throws.
   */
  public boolean mayRunInline() {
    return false;
  }

  /** Whether the command finishes other commands' work, and so always runs at high priority. */
  public boolean isSystem() {
    return false;
  }

  /** Whether the command frees space or finishes work, and so is allowed on an almost full disk. */
  public boolean isAllowedOnAlmostFullDisk() {
    return false;
  }

  /** Whether this is a flashback step. A region in flashback accepts no other commands. */
  public boolean isFlashback() {
    return false;
  }

  /**
   * Computes the changes and the response.
   *
   * @throws TxnException if the request fails; nothing must be written then
   * @throws io.rutile.region.RegionErrorException if the region cannot serve it
   */
  public abstract WriteResult<R> process(CommandEnv env);

  /** The response for a key error. */
  public abstract R failure(TxnException exception);

  /** The response to a request that found a key locked and failed to acquire it. */
  public R lockFailure(TxnException exception) {
    return failure(exception);
  }

  /** The response for a region error. */
  public abstract R regionError(Error error);
}
