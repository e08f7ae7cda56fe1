package io.rutile.rpc.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.rutile.rpc.tls.PeerNames;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The header that tells a server on whose behalf a call is forwarded. A forwarded call arrives with
 * the forwarder's certificate, so each forwarder appends the name of its own caller. Anyone can
 * send the header, but {@link AccessPolicy#principal} trusts only servers of the cluster.
 */
public final class CallerChain {
  /** The header's name in gRPC and HTTP. Its value lists URL-encoded names, separated by commas. */
  public static final String HEADER = "rutile-caller";

  public static final Metadata.Key<String> KEY =
      Metadata.Key.of(HEADER, Metadata.ASCII_STRING_MARSHALLER);

  /**
   * The header in which a gateway passes all the {@linkplain PeerNames#allNames certificate names}
   * of its caller, encoded like {@link #HEADER}. It can only reduce rights, so it is accepted from
   * any sender.
   */
  public static final Metadata.Key<String> GATEWAY_CALLER =
      Metadata.Key.of("rutile-gateway-caller", Metadata.ASCII_STRING_MARSHALLER);

  private CallerChain() {}

  /** Returns the header's value with a name appended. */
  public static String append(@Nullable String header, String name) {
    return (header == null ? "" : header + ",") + URLEncoder.encode(name, UTF_8);
  }

  /** Adds the call's peer to headers that are about to be forwarded. */
  public static void append(Metadata headers, ServerCall<?, ?> call) {
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session != null) {
      String chain = append(headers.get(KEY), PeerNames.name(session));
      headers.discardAll(KEY);
      headers.put(KEY, chain);
    }
  }

  /** The names in a header, the original caller first. */
  public static List<String> parse(String header) {
    return Arrays.stream(header.split(",", -1)).map(CallerChain::decode).toList();
  }

  static List<String> of(ServerCall<?, ?> call, Metadata headers) {
    String peer = PeerNames.name(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    String forwarded = headers.get(KEY);
    return forwarded == null ? List.of(peer) : parse(append(forwarded, peer));
  }

  private static String decode(String name) {
    try {
      return URLDecoder.decode(name, UTF_8);
    } catch (IllegalArgumentException e) {
      return PeerNames.ANONYMOUS;
    }
  }
}
