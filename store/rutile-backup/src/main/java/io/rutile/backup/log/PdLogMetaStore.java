package io.rutile.backup.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.bytes.Bytes;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.proto.etcdserverpb.Compare;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.metastoragepb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** A {@link LogMetaStore} backed by PD, where BR and TiDB also read log backup metadata. */
public record PdLogMetaStore(PdClient pd) implements LogMetaStore {
  @Override
  public SortedMap<String, ByteString> get(String prefix) {
    byte[] start = prefix.getBytes(ISO_8859_1);
    SortedMap<String, ByteString> entries = new TreeMap<>();
    try {
      for (KeyValue pair : PdClient.await(pd.metaGet(start, Bytes.prefixEnd(start)))) {
        entries.put(pair.getKey().toString(ISO_8859_1), pair.getValue());
      }
    } catch (PdException e) {
      // A PD without the meta storage service has no task that a store could run.
      if (e.kind() != PdException.Kind.UNIMPLEMENTED) {
        throw e;
      }
    }
    return entries;
  }

  /** Returns all keyspaces at one revision, ordered by ID. TiKV's PD uses the same keys. */
  public List<KeyspaceMeta> keyspaces() {
    List<KeyspaceMeta> keyspaces = new ArrayList<>();
    get("/pd/" + Long.toUnsignedString(pd.clusterId()) + "/keyspaces/meta/")
        .forEach((key, value) -> {
          try {
            keyspaces.add(KeyspaceMeta.parseFrom(value));
          } catch (InvalidProtocolBufferException e) {
            throw LogBackupException.corrupt(key, e);
          }
        });
    return keyspaces;
  }

  @Override
  public boolean commit(List<Condition> conditions, List<Edit> edits) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    conditions.forEach(condition -> txn.addCompare(compare(condition)));
    edits.forEach(edit -> txn.addSuccess(operation(edit)));
    try {
      return PdClient.await(pd.metaTxn(txn.build())).getSucceeded();
    } catch (PdException e) {
      if (e.kind() != PdException.Kind.UNIMPLEMENTED) {
        throw e;
      }
      return false; // A PD without the meta storage service stores neither tasks nor gap records.
    }
  }

  private static Compare.Builder compare(Condition condition) {
    Compare.Builder compare =
        Compare.newBuilder().setKey(key(condition.key())).setResult(Compare.CompareResult.EQUAL);
    ByteString value = condition.value();
    return value == null
        ? compare.setTarget(Compare.CompareTarget.VERSION).setVersion(0)
        : compare.setTarget(Compare.CompareTarget.VALUE).setValue(value);
  }

  private static RequestOp.Builder operation(Edit edit) {
    RequestOp.Builder operation = RequestOp.newBuilder();
    return switch (edit) {
      case Put(String key, ByteString value) ->
          operation.setRequestPut(PutRequest.newBuilder().setKey(key(key)).setValue(value));
      case Delete(String key) ->
          operation.setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key(key)));
      case DeletePrefix(String prefix) ->
          operation.setRequestDeleteRange(
              DeleteRangeRequest.newBuilder()
                  .setKey(key(prefix))
                  .setRangeEnd(ByteString.copyFrom(Bytes.prefixEnd(prefix.getBytes(ISO_8859_1)))));
    };
  }

  private static ByteString key(String key) {
    return ByteString.copyFrom(key, ISO_8859_1);
  }
}
