package io.rutile.backup.log;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.metastoragepb.KeyValue;
import java.util.LinkedHashMap;
import java.util.Map;

/** Tasks in the placement driver's own store. */
public record PdTaskBoard(PdClient pd) implements TaskBoard {
  @Override
  public Map<byte[], byte[]> get(byte[] prefix) {
    Map<byte[], byte[]> found = new LinkedHashMap<>();
    for (KeyValue pair : PdClient.await(pd.metaGet(prefix, Bytes.prefixEnd(prefix)))) {
      found.put(pair.getKey().toByteArray(), pair.getValue().toByteArray());
    }
    return found;
  }

  @Override
  public void put(byte[] key, byte[] value) {
    PdClient.await(pd.metaPut(key, value));
  }

  @Override
  public void delete(byte[] prefix) {
    PdClient.await(pd.metaDelete(prefix, Bytes.prefixEnd(prefix)));
  }
}
