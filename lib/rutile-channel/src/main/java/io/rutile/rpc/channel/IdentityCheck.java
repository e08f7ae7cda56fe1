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
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses calls whose headers name another cluster or store. Servers take over each other's IP
 * addresses, and every cluster allocates the same store, region and peer IDs, so a request can look
 * valid to the wrong server. TiKV and its clients do not send the headers, so a call without them
 * is accepted. Thread-safe.
 */
public final class IdentityCheck implements ServerInterceptor {
  private static final Metadata.Key<String> CLUSTER =
      Metadata.Key.of("rutile-cluster-id", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> STORE =
      Metadata.Key.of("rutile-store-id", Metadata.ASCII_STRING_MARSHALLER);

  /** Our refusals, and those of servers that ignore the headers but check each message. */
  private static final Pattern REFUSAL =
      Pattern.compile(
          "(cluster|store) ID mismatch|mismatch cluster id|to store id|StoreNotMatch"
              + "|heartbeat from store");

  private final LongSupplier clusterId;
  private final LongSupplier storeId;

  /** Takes this server's IDs. An ID is not checked while it is 0. */
  public IdentityCheck(LongSupplier clusterId, LongSupplier storeId) {
    this.clusterId = clusterId;
    this.storeId = storeId;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String refusal = mismatch("cluster", headers.get(CLUSTER), clusterId.getAsLong());
    if (refusal == null) {
      refusal = mismatch("store", headers.get(STORE), storeId.getAsLong());
    }
    if (refusal == null) {
      return next.startCall(call, headers);
    }
    call.close(Status.UNAVAILABLE.withDescription(refusal), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  private static @Nullable String mismatch(String kind, @Nullable String expected, long own) {
    return expected == null || own == 0 || expected.equals(Long.toUnsignedString(own))
        ? null
        : kind + " ID mismatch: expected " + expected + ", reached " + Long.toUnsignedString(own);
  }

  /** The calling side: sends the headers and reports refusals to the pool. */
  record Caller(ServerTarget target, ChannelPool pool) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<R> listener, Metadata headers) {
          set(headers, CLUSTER, target.clusterId());
          set(headers, STORE, target.storeId());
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
      String reason = status.getDescription();
      if (reason == null || !REFUSAL.matcher(reason).lookingAt()) {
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
