package io.rutile.txn.command;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BatchGetResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.region.ReadGuard;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.KvRow;
import io.rutile.txn.mvcc.PointGetter;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.request.RequestMemory;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a batch of keys at a timestamp. The keys are read in key order with one cursor, and
 * returned in request order. Missing keys are omitted, and a locked key is returned as an error.
 */
public final class KvBatchGet implements ReadCommand<BatchGetResponse> {
  private final BatchGetRequest request;
  private final List<byte[]> encodedKeys;
  private final ReadSpec spec;

  public KvBatchGet(BatchGetRequest request) {
    this.request = request;
    this.encodedKeys = Requests.encode(request.getKeysList());
    this.spec = ReadSpec.of(request.getVersion(), request.getContext(), request.getNeedCommitTs());
  }

  @Override
  public String tag() {
    return "batch_get";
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
  public boolean isShort() {
    return encodedKeys.size() <= Dispatcher.MAX_SHORT_KEYS;
  }

  @Override
  public ReadGuard guard() {
    return ReadGuards.of(
        context(),
        spec,
        () -> encodedKeys.stream().map(key -> new KeyRange(key, Bytes.next(key))).toList());
  }

  @Override
  public void beforeSnapshot(ConcurrencyManager concurrency) {
    ReadPreparation.prepareKeys(concurrency, context(), spec, encodedKeys);
  }

  @Override
  public BatchGetResponse read(ReadEnv env) {
    Integer[] sortedIndexes = new Integer[encodedKeys.size()];
    Arrays.setAll(sortedIndexes, i -> i);
    Arrays.sort(sortedIndexes, (a, b) -> Bytes.compare(encodedKeys.get(a), encodedKeys.get(b)));
    @Nullable KvPair[] pairs = new KvPair[sortedIndexes.length];
    try (PointGetter getter = PointGetter.ascending(env.snapshot(), spec, env.statistics())) {
      for (int index : sortedIndexes) {
        pairs[index] = read(getter, index, env.memory());
      }
    }
    BatchGetResponse.Builder response = BatchGetResponse.newBuilder();
    for (KvPair pair : pairs) {
      if (pair != null) {
        response.addPairs(pair);
      }
    }
    return response.setExecDetailsV2(env.execDetails()).build();
  }

  private @Nullable KvPair read(PointGetter getter, int index, RequestMemory memory) {
    KvRow row;
    try {
      row = getter.get(encodedKeys.get(index));
    } catch (TxnException e) {
      KeyError error = KeyErrors.of(e);
      memory.reserveRow(error.getSerializedSize());
      return KvPair.newBuilder().setError(error).build();
    }
    if (row == null) {
      return null;
    }
    memory.reserveRow(row.value().length);
    KvPair.Builder pair =
        KvPair.newBuilder().setKey(request.getKeys(index)).setValue(unsafeWrap(row.value()));
    if (request.getNeedCommitTs()) {
      pair.setCommitTs(row.commitTs());
    }
    return pair.build();
  }

  @Override
  public BatchGetResponse failure(TxnException exception) {
    BatchGetResponse.Builder response = BatchGetResponse.newBuilder();
    response.setError(KeyErrors.of(exception));
    return response.addPairs(KvPair.newBuilder().setError(response.getError())).build();
  }

  @Override
  public BatchGetResponse regionError(Error error) {
    return BatchGetResponse.newBuilder().setRegionError(error).build();
  }
}
