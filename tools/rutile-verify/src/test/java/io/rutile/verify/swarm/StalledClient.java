package io.rutile.verify.swarm;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.rutile.client.Range;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelPool;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A client that asks one store for tens of megabytes and never reads the responses. Other clients
 * must not be affected.
 */
final class StalledClient implements Fault {
  private static final int SCANS_PER_RANGE = 200;

  private final Testbed bed;
  private final Server store;
  private final List<ClientCall<?, ?>> calls = new ArrayList<>();
  private final ChannelPool channels;

  StalledClient(Testbed bed, Server store) {
    this.bed = bed;
    this.store = store;
    this.channels = new ChannelPool(bed.cluster().security.channelOptions());
  }

  @Override
  public void inject() {
    Batches.Shape rows = Workloads.coldRows(bed.plan());
    for (RegionInfo info : bed.regions()) {
      for (int range = 0; range < Testbed.RANGES; range++) {
        Range keys = Range.prefix(rows.prefix(range));
        for (Peer peer : info.region().getPeersList()) {
          if (Testbed.contains(info.region(), bed.api().regionKey(rows.isRaw(), keys.start()))
              && bed.admin().storeOf(peer).equals(Optional.of(store))) {
            flood(scan(rows, bed.api().context(info.region(), peer), keys));
          }
        }
      }
    }
  }

  private BatchCommandsRequest.Request scan(Batches.Shape rows, Context route, Range keys) {
    ByteString start = bed.api().requestKey(rows.isRaw(), keys.start());
    ByteString end = bed.api().requestKey(rows.isRaw(), keys.end());
    BatchCommandsRequest.Request.Builder request = BatchCommandsRequest.Request.newBuilder();
    if (rows.isRaw()) {
      request
          .getRawScanBuilder()
          .setContext(route)
          .setStartKey(start)
          .setEndKey(end)
          .setLimit(rows.rows());
    } else {
      // The largest unsigned timestamp reads the latest versions.
      request
          .getScanBuilder()
          .setContext(route)
          .setStartKey(start)
          .setEndKey(end)
          .setLimit(rows.rows())
          .setVersion(-1);
    }
    return request.build();
  }

  /** The call never requests a response, so its flow control window closes. */
  private void flood(BatchCommandsRequest.Request request) {
    var call =
        channels
            .channel(store.address())
            .newCall(TikvGrpc.getBatchCommandsMethod(), CallOptions.DEFAULT);
    calls.add(call);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    for (int id = 0; id < SCANS_PER_RANGE; id++) {
      call.sendMessage(
          BatchCommandsRequest.newBuilder().addRequests(request).addRequestIds(id).build());
    }
  }

  @Override
  public void heal() {
    calls.forEach(call -> call.cancel("the client is gone", null));
    channels.close();
  }
}
