package io.rutile.pd.takeover;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.meta.MessageFile;
import io.rutile.meta.MetaKv;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeResponse;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.KeyValue;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The metadata, imported by a takeover or a rebuild, with which this member initializes a new
 * replicated store. It is kept in a file from the time that the old PD stops, so that a crash loses
 * nothing. The cluster ID is written to the store last, and marks the import as complete. Owned by:
 * the thread that starts the leader session.
 */
public final class ImportedData {
  private static final int MAX_KEYS_PER_WRITE = 100;
  private static final int MAX_BYTES_PER_WRITE = 1 << 20;

  private final MessageFile<RangeResponse> file;

  /** {@code directory} is the member's data directory. */
  public ImportedData(Path directory) {
    this.file =
        new MessageFile<>(
            directory.resolve("inheritance"), MessageFile.TAKEOVER_MAGIC, RangeResponse.parser());
  }

  public boolean exists() {
    return file.load() != null;
  }

  public void save(Map<String, byte[]> pairs) {
    save(pairs, List.of());
  }

  void save(Map<String, byte[]> pairs, List<KeyValue> binaryPairs) {
    RangeResponse.Builder data = RangeResponse.newBuilder().addAllKvs(binaryPairs);
    pairs.forEach((key, value) ->
        data.addKvs(
            KeyValue.newBuilder()
                .setKey(MetaKv.key(key))
                .setValue(UnsafeByteOperations.unsafeWrap(value))));
    file.save(data.build());
  }

  /** Imports the data, if the store has no cluster ID yet. */
  public void importInto(MetaKv meta) {
    RangeResponse data = meta.get(MetaPaths.CLUSTER_ID) == null ? file.load() : null;
    if (data == null) {
      return;
    }
    TxnRequest.Builder write = TxnRequest.newBuilder();
    byte[] clusterId = new byte[0];
    for (KeyValue pair : data.getKvsList()) {
      String key = pair.getKey().toStringUtf8();
      if (key.equals(MetaPaths.CLUSTER_ID)) {
        clusterId = pair.getValue().toByteArray();
        continue;
      }
      write.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(
                  PutRequest.newBuilder().setKey(pair.getKey()).setValue(pair.getValue())));
      if (write.getSuccessCount() == MAX_KEYS_PER_WRITE
          || write.build().getSerializedSize() >= MAX_BYTES_PER_WRITE) {
        meta.commit(write.build());
        write.clear();
      }
    }
    write.addSuccess(MetaKv.putOp(MetaPaths.CLUSTER_ID, clusterId));
    meta.commit(write.build());
  }
}
