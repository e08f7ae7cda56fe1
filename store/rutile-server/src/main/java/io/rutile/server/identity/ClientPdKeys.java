package io.rutile.server.identity;

import static io.rutile.client.pd.PdClient.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.etcdserverpb.Compare;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import org.jspecify.annotations.Nullable;

/** {@link PdKeys} over the PD client. Thread-safe; an interrupt ends a call. */
public record ClientPdKeys(PdClient client) implements PdKeys {
  @Override
  public @Nullable String get(String key) {
    var entries = await(client.metaGet(key.getBytes(UTF_8), Bytes.EMPTY));
    return entries.isEmpty() ? null : entries.getFirst().getValue().toStringUtf8();
  }

  @Override
  public boolean compareAndSet(String key, @Nullable String expected, String value) {
    Compare.Builder unchanged =
        Compare.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setResult(Compare.CompareResult.EQUAL);
    if (expected == null) {
      unchanged.setTarget(Compare.CompareTarget.CREATE).setCreateRevision(0);
    } else {
      unchanged.setTarget(Compare.CompareTarget.VALUE).setValue(ByteString.copyFromUtf8(expected));
    }
    TxnRequest write = put(key, ByteString.copyFromUtf8(value)).addCompare(unchanged).build();
    return await(client.metaTxn(write)).getSucceeded();
  }

  /** A transaction that writes one key. */
  public static TxnRequest.Builder put(String key, ByteString value) {
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value);
    return TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put));
  }
}
