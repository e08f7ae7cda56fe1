package io.rutile.importer;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.importsstpb.Pair;
import io.rutile.proto.importsstpb.RawWriteBatch;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.Modify;
import io.rutile.txn.keymode.KeyMode;
import io.rutile.txn.raw.RawEntries;
import io.rutile.txn.raw.TtlClock;
import java.util.List;

/** Writes RawKV pairs in the store's API version format. A delete becomes an engine tombstone. */
final class RawPairWriter implements PairWriter<RawWriteBatch> {
  private final RawEntries format;
  private final Clock clock;
  private final FileBuilder file;

  RawPairWriter(
      KvEngine engine, ImportFolder folder, SSTMeta meta, APIVersion apiVersion, Clock clock) {
    this.format = new RawEntries(apiVersion);
    this.clock = clock;
    this.file = new FileBuilder(engine, folder, meta.toBuilder().setCfName("default").build());
  }

  @Override
  public void write(RawWriteBatch batch) {
    if (batch.getTtl() != 0 && !format.ttlSupported()) {
      throw ImportException.ttlNotEnabled();
    }
    long nowSeconds = TtlClock.startMillis(clock) / 1000;
    for (Pair pair : batch.getPairsList()) {
      byte[] userKey = pair.getKey().toByteArray();
      if (format.version() == APIVersion.V2 && KeyMode.of(userKey) != KeyMode.RAW) {
        throw ImportException.invalidKeyMode(
            "a key of mode " + KeyMode.of(userKey) + " in a raw file");
      }
      boolean put = pair.getOp() == Pair.OP.Put;
      byte[] value = put ? pair.getValue().toByteArray() : Bytes.EMPTY;
      Modify.Put entry = format.put(userKey, value, batch.getTtl(), nowSeconds, batch.getTs());
      byte[] key = KeyCodec.dataKey(entry.key());
      if (put) {
        file.put(key, entry.value());
      } else {
        file.delete(key);
      }
    }
  }

  @Override
  public List<SSTMeta> finish() {
    SSTMeta meta = file.finish();
    return meta == null ? List.of() : List.of(meta);
  }

  @Override
  public void close() {
    file.close();
  }
}
