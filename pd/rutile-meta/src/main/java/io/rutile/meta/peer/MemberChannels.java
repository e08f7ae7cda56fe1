package io.rutile.meta.peer;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Channels to other members. Each call names its receiver, for the {@link MemberCheck} there. If it
 * reaches another server, the connection is closed and the name resolved again. Thread-safe.
 */
public final class MemberChannels {
  private static final Logger LOG = LoggerFactory.getLogger(MemberChannels.class);

  /** A mismatch is logged again only after it has not occurred for this long. */
  private static final Duration QUIET = Duration.ofMinutes(1);

  private final ChannelPool pool;
  private final MemberCheck self;
  private final Cache<String, Boolean> logged =
      CacheBuilder.newBuilder().expireAfterWrite(QUIET).build();

  public MemberChannels(ChannelPool pool, MemberCheck self) {
    this.pool = pool;
    this.self = self;
  }

  public Channel to(long memberId, String url) {
    return ClientInterceptors.intercept(
        pool.channel(url),
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return new CheckedCall<>(next.newCall(method, options), memberId, url);
          }
        });
  }

  private void closed(String url, Status status) {
    boolean mismatch = MemberCheck.isMismatch(status);
    // A server that is not PD, or has other access rules, refuses before it compares IDs.
    if (mismatch
        || status.getCode() == Status.Code.UNIMPLEMENTED
        || status.getCode() == Status.Code.PERMISSION_DENIED) {
      pool.reconnect(url);
    }
    if (mismatch && logged.asMap().put(url, true) == null) {
      LOG.atWarn()
          .addKeyValue("address", url)
          .addKeyValue("error", status.getDescription())
          .log("a PD member's address leads to another server; resolving it again");
    }
  }

  private final class CheckedCall<Q, R>
      extends ForwardingClientCall.SimpleForwardingClientCall<Q, R> {
    private final long memberId;
    private final String url;

    CheckedCall(ClientCall<Q, R> call, long memberId, String url) {
      super(call);
      this.memberId = memberId;
      this.url = url;
    }

    @Override
    public void start(ClientCall.Listener<R> listener, Metadata headers) {
      headers.discardAll(MemberCheck.KEY);
      headers.put(MemberCheck.KEY, self.header(memberId));
      super.start(
          new ForwardingClientCallListener.SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onClose(Status status, Metadata trailers) {
              closed(url, status);
              super.onClose(status, trailers);
            }
          },
          headers);
    }
  }
}
