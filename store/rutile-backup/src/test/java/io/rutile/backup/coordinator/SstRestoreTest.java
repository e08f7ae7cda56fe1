package io.rutile.backup.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.errorpb.NotLeader;
import io.rutile.proto.errorpb.ServerIsBusy;
import io.rutile.proto.errorpb.StaleCommand;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DownloadResponse;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores one file into a region on stores 1 to 3. The first download to store 3 fails. */
class SstRestoreTest {
  private static final long LEADER = 1;
  private static final long FAILING = 3;
  private static final long NO_TIKV = 0;

  private final Map<ByteString, List<Long>> storesByUuid = new HashMap<>();
  private final List<SSTMeta> ingested = new ArrayList<>();
  private final Queue<Error> ingestErrors = new ArrayDeque<>();
  private boolean hasFailed;

  @ParameterizedTest
  @ValueSource(longs = {LEADER, FAILING})
  void besideTikvEveryReplicaHasTheFileBeforeTheIngest(long tikvStore) {
    SSTMeta file = restore(tikvStore);
    assertThat(storesByUuid.get(file.getUuid())).containsExactly(1L, 2L, 3L);
  }

  @ParameterizedTest
  @ValueSource(longs = {NO_TIKV, 2})
  void aRutileFollowerOfARutileLeaderMayLackTheFile(long tikvStore) {
    SSTMeta file = restore(tikvStore);
    assertThat(storesByUuid.get(file.getUuid())).containsExactly(1L, 2L);
  }

  @Test
  void retriesLeaveOneCopyOnEachStore() {
    ingestErrors.add(Error.newBuilder().setServerIsBusy(ServerIsBusy.getDefaultInstance()).build());
    ingestErrors.add(Error.newBuilder().setNotLeader(NotLeader.getDefaultInstance()).build());
    restore(FAILING);
    assertThat(storesByUuid.values()).containsExactly(List.of(1L, 2L, 3L));
  }

  @Test
  void aFileThatMayHaveBeenIngestedIsDownloadedAgain() {
    ingestErrors.add(Error.newBuilder().setStaleCommand(StaleCommand.getDefaultInstance()).build());
    restore(FAILING);
    assertThat(storesByUuid.values()).containsExactly(List.of(1L, 2L, 3L), List.of(1L, 2L, 3L));
  }

  /** In API V2, TiKV accepts only TiDB's keys from a file of any other version. */
  @Test
  void theFileNamesItsApiVersion() {
    assertThat(restore(LEADER).getApiVersion()).isEqualTo(APIVersion.V2);
  }

  /** Returns the file that was ingested. */
  private SSTMeta restore(long tikvStore) {
    BackupMeta meta = BackupMeta.newBuilder().setApiVersion(APIVersion.V2).build();
    new SstRestore(
            cluster(tikvStore),
            CoordinatorContext.system(Runnable::run, ProgressListener.NONE),
            new Backup(StorageBackend.getDefaultInstance(), meta, List.of(), List.of()),
            CipherInfo.getDefaultInstance())
        .restore(new FileGroup(KeyRange.ALL, List.of(File.newBuilder().setCf("write").build())));
    assertThat(ingested).hasSize(1);
    return ingested.getFirst();
  }

  private ClusterClient cluster(long tikvStore) {
    Region.Builder region = Region.newBuilder();
    List.of(1L, 2L, 3L).forEach(store -> region.addPeers(Peer.newBuilder().setStoreId(store)));
    RegionInfo info =
        new RegionInfo(region.build(), region.getPeers(0), List.of(), List.of(), null);
    return (ClusterClient)
        Proxy.newProxyInstance(
            ClusterClient.class.getClassLoader(),
            new Class<?>[] {ClusterClient.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "timestamp" -> 1L;
                  case "scanRegions" -> List.of(info);
                  case "runsRutile" -> (long) arguments[0] != tikvStore;
                  case "download" -> download((long) arguments[0], (DownloadRequest) arguments[1]);
                  case "ingest" -> ingest((MultiIngestRequest) arguments[0]);
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private Optional<Error> ingest(MultiIngestRequest request) {
    if (ingestErrors.isEmpty()) {
      ingested.addAll(request.getSstsList());
    }
    return Optional.ofNullable(ingestErrors.poll());
  }

  private DownloadResponse download(long storeId, DownloadRequest request) {
    DownloadResponse.Builder response = DownloadResponse.newBuilder();
    if (storeId == FAILING && !hasFailed) {
      hasFailed = true;
      response.getErrorBuilder().setMessage("connection refused");
    } else {
      storesByUuid.computeIfAbsent(request.getSst().getUuid(), _ -> new ArrayList<>()).add(storeId);
      ByteString key = ByteString.copyFrom(KeyCodec.encode(new byte[] {'x'}, 1));
      response.getRangeBuilder().setStart(key).setEnd(key);
    }
    return response.build();
  }
}
