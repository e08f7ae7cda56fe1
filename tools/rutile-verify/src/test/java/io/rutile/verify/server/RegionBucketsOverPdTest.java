package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.internal.route.Entry;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.proto.coprocessor.KeyRange;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.errorpb.BucketVersionNotMatch;
import io.rutile.proto.pdpb.GetRegionRequest;
import io.rutile.proto.pdpb.GetRegionResponse;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.tipb.ChecksumAlgorithm;
import io.rutile.proto.tipb.ChecksumRequest;
import io.rutile.proto.tipb.ChecksumScanOn;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that PD returns the region buckets that a store has reported. */
class RegionBucketsOverPdTest {
  private static final int KEYS = 400;
  private static final byte[] VALUE = "v".repeat(200).getBytes(StandardCharsets.UTF_8);

  @TempDir Path directory;

  @Test
  void pdReturnsARegionsBucketBoundaries() {
    Map<String, String> settings =
        Map.of(
            "coprocessor.enable-region-bucket", "true",
            "coprocessor.region-bucket-size", "8KB",
            // The first split check may find the region empty; the writes must trigger another.
            "raftstore.region-split-check-diff", "1KB",
            "raftstore.split-region-check-tick-interval", "1s",
            "raftstore.report-region-buckets-tick-interval", "1s");
    try (OneNode node = OneNode.start(directory, settings);
        OneNode.Client client = node.client()) {
      List<Entry> pairs = IntStream.range(0, KEYS).mapToObj(i -> new Entry(key(i), VALUE)).toList();
      client.putAll(pairs);
      PDGrpc.PDBlockingStub pd =
          PDGrpc.newBlockingStub(
              client.channels.channel(node.pd.clientUrl().replaceFirst("^https?://", "")));
      GetRegionRequest request =
          GetRegionRequest.newBuilder()
              .setHeader(RequestHeader.newBuilder().setClusterId(node.pd.clusterId()))
              .setRegionKey(ByteString.copyFrom(key(0)))
              .setNeedBuckets(true)
              .build();
      Awaitility.await()
          .atMost(Duration.ofSeconds(60))
          .until(
              () -> pd.getRegion(request).getBuckets().getKeysCount() > KEYS * VALUE.length / 8192);
      GetRegionResponse found = pd.getRegion(request);
      List<ByteString> bounds = found.getBuckets().getKeysList();
      assertThat(bounds.getFirst()).isEqualTo(found.getRegion().getStartKey());
      assertThat(bounds.getLast()).isEqualTo(found.getRegion().getEndKey());
      assertThat(found.getBuckets().getVersion()).isPositive();
      assertThat(pd.getRegion(request.toBuilder().setNeedBuckets(false).build()).hasBuckets())
          .isFalse();

      long version = found.getBuckets().getVersion();
      Response old = client.tikv().coprocessor(checksum(client, version - 1));
      BucketVersionNotMatch mismatch = old.getRegionError().getBucketVersionNotMatch();
      assertThat(mismatch.getVersion()).isEqualTo(version);
      assertThat(mismatch.getKeysList()).isEqualTo(bounds);
      for (long clientVersion : new long[] {0, version}) {
        Response response = client.tikv().coprocessor(checksum(client, clientVersion));
        assertThat(response.hasRegionError()).isFalse();
        assertThat(response.getLatestBucketsVersion()).isEqualTo(version);
      }
    }
  }

  /** A checksum request with the client's buckets version, or 0 for none. */
  private static Request checksum(OneNode.Client client, long bucketsVersion) {
    return Request.newBuilder()
        .setContext(client.context(key(0)).toBuilder().setBucketsVersion(bucketsVersion))
        .setTp(105)
        .setStartTs(1)
        .setData(
            ChecksumRequest.newBuilder()
                .setScanOn(ChecksumScanOn.Table)
                .setAlgorithm(ChecksumAlgorithm.Crc64_Xor)
                .build()
                .toByteString())
        .addRanges(
            KeyRange.newBuilder()
                .setStart(ByteString.copyFrom(TableKeys.recordPrefix(1)))
                .setEnd(ByteString.copyFrom(TableKeys.recordPrefixEnd(1))))
        .build();
  }

  private static byte[] key(int i) {
    return "bucket-%04d".formatted(i).getBytes(StandardCharsets.UTF_8);
  }
}
