package io.rutile.txn.command;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.BufferBatchGetRequest;
import io.rutile.proto.kvrpcpb.BufferBatchGetResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.region.ReadGuard;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.request.RequestMemory;
import java.util.List;

/**
 * Reads a pipelined transaction's own flushed writes from its locks. A deletion returns an empty
 * value, and an unwritten key is omitted. The response is in key order, without duplicates.
 */
public final class BufferBatchGet implements ReadCommand<BufferBatchGetResponse> {
  private final BufferBatchGetRequest request;

  public BufferBatchGet(BufferBatchGetRequest request) {
    this.request = request;
  }

  @Override
  public String tag() {
    return "buffer_batch_get";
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
  public ReadGuard guard() {
    return ReadGuard.LEADER;
  }

  /** Memory locks cannot hide a transaction's own locks, so this only raises max_ts. */
  @Override
  public void beforeSnapshot(ConcurrencyManager concurrency) {
    concurrency.updateMaxTs(request.getVersion(), false);
  }

  @Override
  public BufferBatchGetResponse read(ReadEnv env) {
    Requests.checkStartTs(request.getVersion());
    List<byte[]> keys = Requests.encode(request.getKeysList());
    keys.sort(Bytes.ORDER);
    BufferBatchGetResponse.Builder response = BufferBatchGetResponse.newBuilder();
    byte[] previous = Bytes.EMPTY;
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      for (byte[] key : keys) {
        if (Bytes.compare(key, previous) != 0
            && reader.loadLock(key) instanceof Lock lock
            && lock.startTs() == request.getVersion()) {
          add(response, reader, key, lock, env.memory());
        }
        previous = key;
      }
    }
    return response.setExecDetailsV2(env.execDetails()).build();
  }

  private static void add(
      BufferBatchGetResponse.Builder response,
      MvccReader reader,
      byte[] key,
      Lock lock,
      RequestMemory memory) {
    if (lock.type() != LockType.PUT && lock.type() != LockType.DELETE) {
      return;
    }
    KvPair.Builder pair = KvPair.newBuilder().setKey(unsafeWrap(KeyCodec.decode(key)));
    if (lock.type() == LockType.PUT) {
      byte[] value = reader.value(key, lock);
      memory.reserveRow(key.length + (long) value.length);
      pair.setValue(unsafeWrap(value));
    }
    response.addPairs(pair);
  }

  @Override
  public BufferBatchGetResponse failure(TxnException exception) {
    return BufferBatchGetResponse.newBuilder().setError(KeyErrors.of(exception)).build();
  }

  @Override
  public BufferBatchGetResponse regionError(Error error) {
    return BufferBatchGetResponse.newBuilder().setRegionError(error).build();
  }
}
