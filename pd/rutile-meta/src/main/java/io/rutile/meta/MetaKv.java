package io.rutile.meta;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.proto.etcdserverpb.Compare;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.TxnResponse;
import io.rutile.proto.mvccpb.KeyValue;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A blocking wrapper of {@link MetaStore} with string keys, for PD's own use. Any method may wait
 * for a commit, so call it from a virtual thread, never from the store's thread or the cluster
 * loop.
 *
 * <p>A write that adds data is rejected when the {@link SpaceQuota} is full. Writes that must
 * succeed even then go through {@link #exempt} or {@link #exemptUpTo}.
 */
public final class MetaKv {
  /** How long a commit may take before its outcome counts as unknown. */
  private static final long COMMIT_TIMEOUT_MILLIS = 8_000;

  /** A threshold for {@link #exemptUpTo} that fits any ordinary document with a fixed key. */
  public static final long MAX_DOCUMENT_BYTES = 64 << 10;

  private final MetaStore store;
  private final @Nullable SpaceQuota quota;

  /** Requests up to this size are exempt from the quota. */
  private final long exemptBytes;

  /** The term that writes are fenced to, or 0 for any. */
  private final long term;

  public MetaKv(MetaStore store) {
    this(store, null, 0, 0);
  }

  public MetaKv(MetaStore store, SpaceQuota quota) {
    this(store, quota, 0, 0);
  }

  private MetaKv(MetaStore store, @Nullable SpaceQuota quota, long exemptBytes, long term) {
    this.store = store;
    this.quota = quota;
    this.exemptBytes = exemptBytes;
    this.term = term;
  }

  /** Returns a view whose writes are rejected outside {@code leaderTerm}. */
  public MetaKv inTerm(long leaderTerm) {
    return new MetaKv(store, quota, exemptBytes, leaderTerm);
  }

  /** Returns a view that ignores the quota, for PD's own bounded bookkeeping. */
  public MetaKv exempt() {
    return exemptUpTo(Long.MAX_VALUE);
  }

  /**
   * Returns a view that applies the quota only to requests larger than {@code requestBytes}. Use it
   * for the few records that must stay writable when the quota is full, but that a client could
   * make arbitrarily large.
   */
  public MetaKv exemptUpTo(long requestBytes) {
    return new MetaKv(store, quota, requestBytes, term);
  }

  public MetaStore store() {
    return store;
  }

  /** Returns the heap that the stored data takes; 0 without a quota. */
  public long heapBytes() {
    return quota == null ? 0 : quota.heapBytes();
  }

  public static ByteString key(String path) {
    return ByteString.copyFromUtf8(path);
  }

  /** Encodes a number as PD does: eight bytes, big-endian. */
  public static byte[] number(long value) {
    return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
  }

  /**
   * @throws MetaStoreException when the value is not a number
   */
  public static long number(byte[] value) {
    if (value.length != Long.BYTES) {
      throw new MetaStoreException(
          MetaStoreException.Kind.INVALID, "stored number has " + value.length + " bytes, not 8");
    }
    return ByteBuffer.wrap(value).getLong();
  }

  /** Returns the locally applied value, or null. On the leader, it is the latest. */
  public byte @Nullable [] get(String path) {
    KeyValue pair = getEntry(path);
    return pair == null ? null : pair.getValue().toByteArray();
  }

  /** Returns the value as text, or null. */
  public @Nullable String getString(String path) {
    KeyValue pair = getEntry(path);
    return pair == null ? null : pair.getValue().toStringUtf8();
  }

  public @Nullable KeyValue getEntry(String path) {
    List<KeyValue> pairs =
        store.range(RangeRequest.newBuilder().setKey(key(path)).build()).getKvsList();
    return pairs.isEmpty() ? null : pairs.getFirst();
  }

  /** Returns all entries whose key starts with {@code prefix}, in key order. */
  public List<KeyValue> scanPrefix(String prefix) {
    ByteString start = key(prefix);
    return store
        .range(
            RangeRequest.newBuilder().setKey(start).setRangeEnd(KeyRanges.prefixEnd(start)).build())
        .getKvsList();
  }

  public long countPrefix(String prefix) {
    ByteString start = key(prefix);
    RangeRequest.Builder range =
        RangeRequest.newBuilder().setKey(start).setRangeEnd(KeyRanges.prefixEnd(start));
    return store.range(range.setCountOnly(true).build()).getCount();
  }

  public void put(String path, byte[] value) {
    commit(TxnRequest.newBuilder().addSuccess(putOp(path, value)).build());
  }

  public void put(String path, String value) {
    put(path, value.getBytes(StandardCharsets.UTF_8));
  }

  public void delete(String path) {
    exempt().commit(TxnRequest.newBuilder().addSuccess(deleteOp(path)).build());
  }

  public void deletePrefix(String prefix) {
    ByteString start = key(prefix);
    DeleteRangeRequest.Builder range =
        DeleteRangeRequest.newBuilder().setKey(start).setRangeEnd(KeyRanges.prefixEnd(start));
    RequestOp.Builder delete = RequestOp.newBuilder().setRequestDeleteRange(range);
    exempt().commit(TxnRequest.newBuilder().addSuccess(delete).build());
  }

  /** Returns whether the key was absent, and so was written. */
  public boolean putIfAbsent(String path, byte[] value) {
    return commit(
        TxnRequest.newBuilder().addCompare(absent(path)).addSuccess(putOp(path, value)).build());
  }

  /** Runs the transaction, and returns whether its comparisons succeeded. */
  public boolean commit(TxnRequest request) {
    return run(request).getSucceeded();
  }

  public TxnResponse run(TxnRequest request) {
    if (quota == null) {
      return await(store.txn(request, term));
    }
    boolean exempt = request.getSerializedSize() <= exemptBytes;
    return await(exempt ? quota.exemptTxn(request, term) : quota.txn(request, term));
  }

  public static RequestOp putOp(String path, byte[] value) {
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder()
                .setKey(key(path))
                .setValue(UnsafeByteOperations.unsafeWrap(value)))
        .build();
  }

  public static RequestOp deleteOp(String path) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key(path)))
        .build();
  }

  /** Returns a comparison that succeeds if the key does not exist. */
  public static Compare absent(String path) {
    return Compare.newBuilder()
        .setKey(key(path))
        .setTarget(Compare.CompareTarget.CREATE)
        .setCreateRevision(0)
        .setResult(Compare.CompareResult.EQUAL)
        .build();
  }

  /** Returns a comparison that succeeds if the key has this value. */
  public static Compare equalTo(String path, byte[] value) {
    return Compare.newBuilder()
        .setKey(key(path))
        .setTarget(Compare.CompareTarget.VALUE)
        .setValue(UnsafeByteOperations.unsafeWrap(value))
        .setResult(Compare.CompareResult.EQUAL)
        .build();
  }

  /** Waits for a {@linkplain MetaStore#readBarrier read barrier}, and cancels it on a timeout. */
  public static void awaitBarrier(MetaStore store) {
    CompletableFuture<Void> barrier = store.readBarrier().toCompletableFuture();
    try {
      await(barrier);
    } finally {
      barrier.cancel(false);
    }
  }

  /** Waits for a store operation, and reports its failure as a {@link MetaStoreException}. */
  public static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(COMMIT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | CompletionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new IllegalStateException(e.getCause());
    } catch (TimeoutException e) {
      throw new MetaStoreException(
          MetaStoreException.Kind.UNKNOWN_OUTCOME, "etcdserver: request timed out");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new MetaStoreException(
          MetaStoreException.Kind.UNKNOWN_OUTCOME, "interrupted while waiting for a commit");
    }
  }
}
