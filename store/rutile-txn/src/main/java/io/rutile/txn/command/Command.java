package io.rutile.txn.command;

import com.google.protobuf.Message;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.txn.error.TxnException;
import java.util.List;

/**
 * A request that may change data, as the scheduler runs it: latches on {@link #latchKeys()}, a
 * snapshot, {@link #process}, the proposal of what came out, and then the response.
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

  /** Bytes of a lock or write record without a value, roughly. */
  private static final int RECORD_BYTES = 64;

  private final String tag;
  private final Context context;
  private final List<byte[]> latchKeys;
  private final long writeBytes;

  /** A command that writes records without values, or none. */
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

  /** Encoded keys that nobody else may change meanwhile; empty for a scan that prepares another. */
  public final List<byte[]> latchKeys() {
    return latchKeys;
  }

  /** Approximate bytes that this command adds to the pending writes of the scheduler. */
  public final long writeBytes() {
    return writeBytes;
  }

  /** The start_ts of the transaction that sends such commands in parallel batches; otherwise 0. */
  public long batchOf() {
    return 0;
  }

  /**
   * Whether it reads only its own keys, and leaves nothing behind if a read throws, so that it can
   * be tried on an event loop.
   */
  public boolean mayRunInline() {
    return false;
  }

  /** System commands finish other commands' work: they run with high priority whatever is asked. */
  public boolean isSystem() {
    return false;
  }

  /** Whether the command frees space or finishes work, so that an almost full disk must take it. */
  public boolean allowedOnAlmostFullDisk() {
    return false;
  }

  /** Whether this is a step of a flashback, the only command that its region takes meanwhile. */
  public boolean isFlashback() {
    return false;
  }

  /**
   * Computes the outcome.
   *
   * @throws TxnException when the request is refused; nothing is to be written then
   * @throws io.rutile.region.RegionErrorException when the region is not fit for it
   */
  public abstract WriteResult<R> process(CommandEnv env);

  /** The response to a request that was refused. */
  public abstract R failure(TxnException exception);

  /** The response to a request that found a key locked and did not get it in the end. */
  public R notGranted(TxnException exception) {
    return failure(exception);
  }

  /** The response to a request that the region did not take. */
  public abstract R regionError(Error error);
}
