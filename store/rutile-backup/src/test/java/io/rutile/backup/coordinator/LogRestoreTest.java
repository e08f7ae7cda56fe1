package io.rutile.backup.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.LogArchive;
import io.rutile.backup.log.LogArchive.LogFile;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.Error;
import io.rutile.proto.importsstpb.KVMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class LogRestoreTest {
  private final List<String> applied = new ArrayList<>();

  @Test
  void skipsTheRawKeysThatTikvLoggedInApiV2() {
    restore(APIVersion.V2);
    assertThat(applied).containsExactly("m to r", "s to x\0");
  }

  @Test
  void appliesAllKeysInApiV1() {
    restore(APIVersion.V1);
    assertThat(applied).containsExactly("m to x\0");
  }

  /** Restores one file with keys from "m" to "x". */
  private void restore(APIVersion api) {
    DataFileInfo keys =
        DataFileInfo.newBuilder()
            .setStartKey(ByteString.copyFrom(KeyCodec.encode(new byte[] {'m'}, 2)))
            .setEndKey(ByteString.copyFrom(KeyCodec.encode(new byte[] {'x'}, 2)))
            .build();
    RestoreSpec.Log source =
        new RestoreSpec.Log(
            StorageBackend.getDefaultInstance(),
            CipherInfo.getDefaultInstance(),
            OptionalLong.empty());
    var files = new LogArchive.Window(0, List.of(new LogFile("values", keys)), List.of());
    new LogRestore(
            cluster(api),
            CoordinatorContext.system(Runnable::run, ProgressListener.NONE),
            new LogPlan(source, KeyRange.ALL, 1, 3, files, List.of()))
        .run(1);
  }

  private ClusterClient cluster(APIVersion api) {
    Region region = Region.newBuilder().addPeers(Peer.newBuilder().setStoreId(1)).build();
    RegionInfo info = new RegionInfo(region, region.getPeers(0), List.of(), List.of(), null);
    return (ClusterClient)
        Proxy.newProxyInstance(
            ClusterClient.class.getClassLoader(),
            new Class<?>[] {ClusterClient.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "apiVersion" -> api;
                  case "scanRegions" -> List.of(info);
                  case "apply" -> apply(((ApplyRequest) arguments[0]).getMetas(0));
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private Error apply(KVMeta file) {
    applied.add(userKey(file.getStartKey()) + " to " + userKey(file.getEndKey()));
    return Error.getDefaultInstance();
  }

  private static String userKey(ByteString bound) {
    return ByteString.copyFrom(KeyCodec.decodeBound(bound.toByteArray())).toStringUtf8();
  }
}
