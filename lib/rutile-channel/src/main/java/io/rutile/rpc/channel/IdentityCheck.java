package io.rutile.rpc.channel;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Rejects gRPC calls and HTTP requests whose headers name another cluster, store or PD member. An
 * IP address can be reassigned to another server, and every cluster allocates the same store,
 * region and peer IDs, so a request can look valid to the wrong server. TiKV and its clients do not
 * send the headers, so a request without them is accepted. Thread-safe.
 */
public final class IdentityCheck implements ServerInterceptor {
  private static final Metadata.Key<String> CLUSTER = key("rutile-cluster-id");
  public static final Metadata.Key<String> STORE = key("rutile-store-id");
  private static final Metadata.Key<String> MEMBER = key("rutile-member-id");

  /**
   * Matches the mismatch errors of this class, and those of servers that ignore the headers but
   * check the IDs in each message.
   */
  private static final Pattern MISMATCH_ERROR =
      Pattern.compile(
          "(cluster|store|member) ID mismatch|mismatch cluster id|to store id|StoreNotMatch"
              + "|heartbeat from store");

  private final LongSupplier clusterId;
  private final LongSupplier storeId;
  private final long memberId;

  /** Creates the check for a store. An ID is not checked while its supplier returns 0. */
  public IdentityCheck(LongSupplier clusterId, LongSupplier storeId) {
    this(clusterId, storeId, 0);
  }

  private IdentityCheck(LongSupplier clusterId, LongSupplier storeId, long memberId) {
    this.clusterId = clusterId;
    this.storeId = storeId;
    this.memberId = memberId;
  }

  public static IdentityCheck ofMember(LongSupplier clusterId, long memberId) {
    return new IdentityCheck(clusterId, () -> 0, memberId);
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /** Returns the HTTP headers that address a request to the given PD member of this cluster. */
  public Map<String, String> headersFor(long member) {
    return Map.of(
        CLUSTER.name(), Long.toUnsignedString(clusterId.getAsLong()),
        MEMBER.name(), Long.toUnsignedString(member));
  }

  /** Returns an error message if the HTTP headers name another server, or else null. */
  public @Nullable String findMismatch(Function<String, @Nullable String> headers) {
    return findMismatch(
        headers.apply(CLUSTER.name()), headers.apply(STORE.name()), headers.apply(MEMBER.name()));
  }

  private @Nullable String findMismatch(
      @Nullable String cluster, @Nullable String store, @Nullable String member) {
    String error = mismatch("cluster", cluster, clusterId);
    if (error == null) {
      error = mismatch("store", store, storeId);
    }
    return error == null ? mismatch("member", member, () -> memberId) : error;
  }

  private static @Nullable String mismatch(
      String kind, @Nullable String expected, LongSupplier source) {
    long actual = expected == null || expected.equals("0") ? 0 : source.getAsLong();
    return actual == 0 || Long.toUnsignedString(actual).equals(expected)
        ? null
        : mismatchMessage(kind, String.valueOf(expected), actual);
  }

  /** Formats a mismatch error, which makes the caller resolve the address again. */
  public static String mismatchMessage(String kind, String expected, long actual) {
    return kind
        + " ID mismatch: expected "
        + expected
        + ", reached "
        + Long.toUnsignedString(actual);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String error = findMismatch(headers.get(CLUSTER), headers.get(STORE), headers.get(MEMBER));
    if (error == null) {
      return next.startCall(call, headers);
    }
    call.close(Status.UNAVAILABLE.withDescription(error), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /** The client side: sends the ID headers and reports mismatch errors to the pool. */
  record ClientSide(ServerTarget target, ChannelPool pool) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<R> listener, Metadata headers) {
          set(headers, CLUSTER, target.clusterId());
          set(headers, STORE, target.storeId());
          set(headers, MEMBER, target.memberId());
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                  super.onClose(check(status), trailers);
                }
              },
              headers);
        }
      };
    }

    private Status check(Status status) {
      // A server that is not PD, or has other access rules, rejects the call before it compares
      // IDs.
      if (target.memberId() != 0
          && (status.getCode() == Status.Code.UNIMPLEMENTED
              || status.getCode() == Status.Code.PERMISSION_DENIED)) {
        pool.reconnect(target);
      }
      String reason = status.getDescription();
      if (reason == null || !MISMATCH_ERROR.matcher(reason).lookingAt()) {
        return status;
      }
      pool.onWrongServer(target, reason);
      return Status.UNAVAILABLE.withDescription(reason).withCause(new WrongServerException(reason));
    }

    private static void set(Metadata headers, Metadata.Key<String> key, long id) {
      headers.discardAll(key);
      if (id != 0) {
        headers.put(key, Long.toUnsignedString(id));
      }
    }
  }
}
