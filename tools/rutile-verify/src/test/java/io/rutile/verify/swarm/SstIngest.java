package io.rutile.verify.swarm;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.ClientCalls;
import io.rutile.client.Bytes;
import io.rutile.client.UnavailableException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.IngestResponse;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.Pair;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.importsstpb.WriteRequest;
import io.rutile.proto.importsstpb.WriteResponse;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.TimeUnit;

/**
 * Imports rows as Lightning does: it uploads them to every peer of their region, and has the leader
 * ingest them.
 */
final class SstIngest {
  private static final long TIMEOUT_SECONDS = 20;

  private SstIngest() {}

  /**
   * @throws UnavailableException if the rows may or may not have been ingested
   */
  static void ingest(Testbed bed, NavigableMap<Bytes, Bytes> rows) {
    byte[] first = bed.api().regionKey(false, rows.firstKey());
    byte[] last = bed.api().regionKey(false, rows.lastKey());
    RegionInfo info =
        bed.regionOf(first)
            .filter(found -> found.leader() != null && Testbed.contains(found.region(), last))
            .orElseThrow(() -> new UnavailableException("no single region serves the rows"));
    Region region = info.region();
    long commitTs = bed.connections().db().timestamp();
    SSTMeta.Builder meta =
        SSTMeta.newBuilder()
            .setUuid(ByteString.copyFrom(ByteBuffer.allocate(16).putLong(commitTs).array()))
            .setApiVersion(bed.api().version)
            .setRegionId(region.getId())
            .setRegionEpoch(region.getRegionEpoch());
    meta.getRangeBuilder().setStart(ByteString.copyFrom(first)).setEnd(ByteString.copyFrom(last));
    WriteBatch.Builder batch = WriteBatch.newBuilder().setCommitTs(commitTs);
    rows.forEach((key, value) ->
        batch.addPairs(
            Pair.newBuilder()
                .setKey(bed.api().requestKey(false, key))
                .setValue(ByteString.copyFrom(value.toByteArray()))));
    MultiIngestRequest.Builder request =
        MultiIngestRequest.newBuilder().setContext(bed.api().context(region, info.leader()));
    for (Peer peer : region.getPeersList()) {
      List<SSTMeta> files = upload(bed.channel(peer), meta.build(), batch.build());
      if (peer.getId() == info.leader().getId()) {
        request.addAllSsts(files);
      }
    }
    IngestResponse response =
        ImportSSTGrpc.newBlockingStub(bed.channel(info.leader()))
            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .multiIngest(request.build());
    if (response.hasError()) {
      throw new UnavailableException(response.getError().getMessage());
    }
  }

  private static List<SSTMeta> upload(Channel store, SSTMeta meta, WriteBatch batch) {
    var call =
        ClientCalls.blockingClientStreamingCall(
            store,
            ImportSSTGrpc.getWriteMethod(),
            CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    try {
      call.write(WriteRequest.newBuilder().setMeta(meta).build());
      call.write(WriteRequest.newBuilder().setBatch(batch).build());
      call.halfClose();
      WriteResponse response = call.read();
      if (response == null || response.hasError()) {
        throw new UnavailableException("upload refused: " + response);
      }
      return response.getMetasList();
    } catch (StatusException e) {
      throw new UnavailableException(e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
