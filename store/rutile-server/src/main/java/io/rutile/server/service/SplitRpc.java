package io.rutile.server.service;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.SplitRegionResponse;
import io.rutile.proto.metapb.Region;
import io.rutile.store.Store;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Serves SplitRegion. Clients send user keys, but region boundaries are encoded keys, except for
 * RawKV in API V1, which stores keys unencoded. Immutable.
 */
record SplitRpc(Store store, APIVersion apiVersion) {
  CompletionStage<SplitRegionResponse> split(SplitRegionRequest request) {
    return store
        .splitRegion(
            request.getContext().getRegionId(),
            request.getContext().getRegionEpoch(),
            splitKeys(request))
        .thenApply(SplitRpc::response);
  }

  @SuppressWarnings("deprecation") // Old clients use the deprecated split_key field.
  private List<byte[]> splitKeys(SplitRegionRequest request) {
    List<ByteString> keys =
        request.getSplitKeysCount() > 0
            ? request.getSplitKeysList()
            : List.of(request.getSplitKey());
    boolean unencoded = request.getIsRawKv() && apiVersion != APIVersion.V2;
    return keys.stream()
        .map(ByteString::toByteArray)
        .map(key -> unencoded ? key : KeyCodec.encode(key))
        .sorted(Bytes.ORDER)
        .toList();
  }

  @SuppressWarnings("deprecation") // Old clients read the deprecated left and right fields.
  private static SplitRegionResponse response(List<Region> regions) {
    SplitRegionResponse.Builder response = SplitRegionResponse.newBuilder().addAllRegions(regions);
    if (regions.size() == 2) {
      response.setLeft(regions.get(0)).setRight(regions.get(1));
    }
    return response.build();
  }
}
