package io.rutile.importer;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.importsstpb.Pair;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.txn.keymode.KeyMode;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes pairs as committed versions, with the batch's timestamp as both start_ts and commit_ts.
 * Each gets a record in the write CF, and a long value goes to the default CF.
 */
final class TxnPairWriter implements PairWriter<WriteBatch> {
  private final APIVersion apiVersion;
  private final long txnSource;
  private final FileBuilder values;
  private final FileBuilder records;

  TxnPairWriter(
      KvEngine engine, ImportFolder folder, SSTMeta meta, APIVersion apiVersion, long txnSource) {
    this.apiVersion = apiVersion;
    this.txnSource = txnSource;
    this.values = new FileBuilder(engine, folder, meta.toBuilder().setCfName("default").build());
    this.records = new FileBuilder(engine, folder, meta.toBuilder().setCfName("write").build());
  }

  @Override
  public void write(WriteBatch batch) {
    long timestamp = batch.getCommitTs();
    if (timestamp == 0) {
      throw ImportException.badFormat("invalid commit-ts 0");
    }
    for (Pair pair : batch.getPairsList()) {
      byte[] userKey = pair.getKey().toByteArray();
      KeyMode mode = KeyMode.of(userKey);
      if (apiVersion == APIVersion.V2 && mode != KeyMode.TXN && mode != KeyMode.TIDB) {
        throw ImportException.invalidKeyMode("a key of mode " + mode + " in a transactional file");
      }
      byte[] key = KeyCodec.dataKey(KeyCodec.encode(userKey, timestamp));
      records.put(key, record(key, pair, timestamp));
    }
  }

  private byte[] record(byte[] key, Pair pair, long timestamp) {
    boolean put = pair.getOp() == Pair.OP.Put;
    byte[] value = pair.getValue().toByteArray();
    boolean isShort = put && value.length <= Lock.MAX_SHORT_VALUE_BYTES;
    if (put && !isShort) {
      values.put(key, value);
    }
    return new Write(
            put ? WriteType.PUT : WriteType.DELETE,
            timestamp,
            isShort ? value : null,
            false,
            null,
            LastChange.UNKNOWN,
            txnSource)
        .encode();
  }

  @Override
  public List<SSTMeta> finish() {
    List<SSTMeta> metas = new ArrayList<>();
    SSTMeta valueFile = values.finish();
    if (valueFile != null) {
      metas.add(valueFile);
    }
    SSTMeta recordFile = records.finish();
    if (recordFile != null) {
      metas.add(recordFile);
    }
    return metas;
  }

  @Override
  public void close() {
    try (values) {
      records.close();
    }
  }
}
