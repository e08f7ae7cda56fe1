package io.rutile.verify.workload;

import io.grpc.Metadata;
import io.rutile.proto.cdcpb.Header;

/** The headers that TiCDC sends. A TiKV store enables CDC features based on them. */
public final class CdcHeaders {
  private static final String TICDC_VERSION = "8.5.0";

  private CdcHeaders() {}

  /** The gRPC headers of a stream that carries many subscriptions. */
  public static Metadata multiplexing() {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("features", Metadata.ASCII_STRING_MARSHALLER), "stream-multiplexing");
    return headers;
  }

  /** The header of each request. */
  public static Header of(long clusterId) {
    return Header.newBuilder().setClusterId(clusterId).setTicdcVersion(TICDC_VERSION).build();
  }
}
