package io.rutile.backup.log;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageException;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.Async;
import io.rutile.engine.api.Cf;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.KVMeta;
import io.rutile.proto.importsstpb.RewriteRule;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.RaftKv;
import io.rutile.region.RegionContext;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Applies log backup files to one region, within the time and key range in each file's metadata.
 * Idempotent. Used once, by one thread, which it blocks.
 */
public final class LogApply {
  /** Half of the size limit of a Raft entry. */
  private static final int MAX_ENTRY_BYTES = 4 << 20;

  private static final int MODIFY_OVERHEAD_BYTES = 64;
  private static final int MAX_IN_FLIGHT = 3;

  /** The txn source bit that keeps CDC from replicating these old records. */
  private static final long RESTORE_TXN_SOURCE = 1L << 16;

  private final RaftKv store;
  private final StorageOpener storages;
  private final SealedKeys sealer;
  private final Clock clock;
  private final ApplyRequest request;
  private final RegionContext context;
  private final Deque<CompletionStage<Applied>> inFlight = new ArrayDeque<>();
  private List<Modify> batch = new ArrayList<>();
  private int batchBytes;

  public LogApply(
      RaftKv store, StorageOpener storages, SealedKeys sealer, Clock clock, ApplyRequest request) {
    this.store = store;
    this.storages = storages;
    this.sealer = sealer;
    this.clock = clock;
    this.request = request;
    this.context = RegionContext.of(request.getContext());
  }

  public static List<KVMeta> files(ApplyRequest request) {
    return request.getMetasCount() > 0 ? request.getMetasList() : List.of(request.getMeta());
  }

  /**
   * Returns once the region has applied all changes.
   *
   * @throws io.rutile.base.error.RutileException if a file is corrupt or the region rejects a
   *     write; some changes may already have been written
   */
  public void run() {
    List<KVMeta> metas = files(request);
    List<RewriteRule> rules =
        request.getMetasCount() > 0
            ? request.getRewriteRulesList()
            : List.of(request.getRewriteRule());
    try (ObjectStorage storage = storages.open(request.getStorageBackend())) {
      for (int i = 0; i < metas.size(); i++) {
        KVMeta meta = metas.get(i);
        RewriteRule rule = i < rules.size() ? rules.get(i) : RewriteRule.getDefaultInstance();
        new LogFileReader(storage, meta, request, sealer)
            .forEach(event -> applyEvent(event, meta, rule));
      }
      flush();
      while (!inFlight.isEmpty()) {
        awaitOldestProposal();
      }
    } finally {
      // Wait for all proposals even after a failure, so that none is applied after this method
      // returns.
      inFlight.forEach(entry -> clock.join(entry.handle((_, _) -> true)));
    }
  }

  private void applyEvent(LogEvent event, KVMeta meta, RewriteRule rule) {
    boolean put = !meta.getIsDelete();
    if (event.key().length < KeyCodec.TIMESTAMP_LENGTH || (put && event.value().length == 0)) {
      return;
    }
    long timestamp = KeyCodec.timestamp(event.key());
    if (Long.compareUnsigned(timestamp, meta.getStartTs()) < 0
        || (meta.getRestoreTs() != 0 && Long.compareUnsigned(timestamp, meta.getRestoreTs()) > 0)) {
      return;
    }
    byte[] key = rewriteKey(event.key(), rule);
    if (!Bytes.inRange(key, meta.getStartKey().toByteArray(), meta.getEndKey().toByteArray())) {
      return;
    }
    Cf cf = meta.getCf().equals("write") ? Cf.WRITE : Cf.DEFAULT;
    if (!put) {
      add(new Modify.Delete(cf, key), key.length);
      return;
    }
    byte[] value = cf == Cf.WRITE ? markRestored(event.value()) : event.value();
    if (value.length > 0) {
      add(new Modify.Put(cf, key, value), key.length + value.length);
    }
  }

  private static byte[] rewriteKey(byte[] key, RewriteRule rule) {
    byte[] oldPrefix = rule.getOldKeyPrefix().toByteArray();
    if (!Bytes.startsWith(key, oldPrefix)) {
      throw StorageException.invalidRequest(
          "WrongKeyPrefix: " + Bytes.hex(key) + " does not begin with " + Bytes.hex(oldPrefix));
    }
    return Bytes.concat(
        rule.getNewKeyPrefix().toByteArray(),
        Arrays.copyOfRange(key, oldPrefix.length, key.length));
  }

  /** Returns the write record marked as restored; empty if the record changes no value. */
  private static byte[] markRestored(byte[] record) {
    Write write = WriteCodec.decode(record);
    return write.type().changesValue()
        ? new Write(
                write.type(),
                write.startTs(),
                write.shortValue(),
                false,
                null,
                write.lastChange(),
                write.txnSource() | RESTORE_TXN_SOURCE)
            .encode()
        : Bytes.EMPTY;
  }

  private void add(Modify modify, int bytes) {
    if (batchBytes + bytes > MAX_ENTRY_BYTES) {
      flush();
    }
    batch.add(modify);
    batchBytes += bytes + MODIFY_OVERHEAD_BYTES;
  }

  private void flush() {
    if (batch.isEmpty()) {
      return;
    }
    if (inFlight.size() == MAX_IN_FLIGHT) {
      awaitOldestProposal();
    }
    inFlight.add(store.propose(context, WriteBatchData.of(batch)));
    batch = new ArrayList<>();
    batchBytes = 0;
  }

  private void awaitOldestProposal() {
    Async.join(clock, inFlight.remove());
  }
}
