package io.rutile.store.transport;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.util.function.LongSupplier;

/**
 * Names the sender's cluster on Raft and snapshot streams, and refuses those of another. Every
 * cluster allocates the same store, region and peer IDs, so a store at a reused address would
 * otherwise obey the old cluster's leaders. TiKV and earlier releases neither send nor read the
 * header, so a call without it is accepted. Thread-safe.
 */
public final class ClusterIdHeader implements ServerInterceptor {
  private static final Metadata.Key<String> KEY =
      Metadata.Key.of("rutile-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

  private final LongSupplier clusterId;

  /**
   * @param clusterId this store's; 0 until it is known, when the store serves no Raft stream yet
   */
  public ClusterIdHeader(LongSupplier clusterId) {
    this.clusterId = clusterId;
  }

  static Channel attach(Channel channel, long clusterId) {
    Metadata headers = new Metadata();
    headers.put(KEY, Long.toUnsignedString(clusterId));
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String sender = headers.get(KEY);
    long own = clusterId.getAsLong();
    if (sender == null || own == 0 || sender.equals(Long.toUnsignedString(own))) {
      return next.startCall(call, headers);
    }
    call.close(
        Status.INVALID_ARGUMENT.withDescription(
            "cluster ID mismatch: the store at this address belongs to cluster "
                + Long.toUnsignedString(own)),
        new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
