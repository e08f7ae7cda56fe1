package io.rutile.backup.coordinator;

import io.rutile.client.bulk.BulkClient;
import io.rutile.client.kv.TxnClient;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Store;
import java.util.List;
import java.util.Map;

/** The cluster that is backed up or restored. */
public interface Cluster {
  PdClient pd();

  BulkClient stores();

  /** Stores that hold data, except those of TiFlash. */
  List<Store> members();

  APIVersion apiVersion();

  TxnClient transactions(APIVersion version);

  void postToPd(String path, Map<String, Object> json);

  void deleteAtPd(String path);

  Progress progress(String phase, long total);
}
