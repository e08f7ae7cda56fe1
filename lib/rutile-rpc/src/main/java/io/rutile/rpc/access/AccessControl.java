package io.rutile.rpc.access;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.LogThrottle;
import io.rutile.proto.accesspb.DescribeRequest;
import io.rutile.proto.accesspb.DescribeResponse;
import io.rutile.proto.accesspb.EnforcerGrpc;
import io.rutile.proto.accesspb.Policy;
import io.rutile.rpc.tls.TlsIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the access policy on one server's ports.
 *
 * <p>It never fails open: it allows only {@link Right#ANYONE} calls until the first {@link
 * #update}, and a policy stays in force until it is replaced. An update also ends the open streams
 * that the new policy does not allow. A server without TLS cannot identify callers, and does not
 * install this interceptor.
 *
 * <p>Thread-safe.
 */
public final class AccessControl implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(1);

  private static final Context.Key<BooleanSupplier> BYPASS =
      Context.keyWithDefault("access-bypass", () -> true);

  private final RequestFilter filter;
  private final LogThrottle denials;
  private final Set<GuardedCall<?, ?>> streams = ConcurrentHashMap.newKeySet();
  private volatile AccessPolicy policy = AccessPolicy.PENDING;

  public AccessControl(Clock clock, RequestFilter filter) {
    this.filter = filter;
    this.denials = new LogThrottle(clock, LOG_INTERVAL);
  }

  /** Enforces this policy from now on. */
  public synchronized void update(Policy newPolicy) {
    if (isLoaded() && newPolicy.equals(policy.source())) {
      return;
    }
    policy = new AccessPolicy(newPolicy);
    streams.forEach(GuardedCall::recheck);
    if (newPolicy.getVersion() > 0) {
      LOG.atInfo()
          .addKeyValue("enabled", newPolicy.getEnabled())
          .addKeyValue("version", newPolicy.getVersion())
          .log("loaded access policy");
    }
  }

  public boolean isLoaded() {
    return policy != AccessPolicy.PENDING;
  }

  /** Creates the caller for an HTTP request, from the names in its {@link CallerChain}. */
  public Caller caller(List<String> chain) {
    return new Caller(this, chain, false);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Caller caller =
        new Caller(
            this, CallerChain.of(call, headers), headers.containsKey(CallerChain.GATEWAY_CALLER));
    GuardedCall<Q, R> guarded = new GuardedCall<>(call, caller, streams::remove);
    if (call.getMethodDescriptor().getType() == MethodType.UNARY) {
      return guarded.start(headers, next);
    }
    // Register the stream before its first check, so that it cannot miss a policy update.
    streams.add(guarded);
    Context context =
        Context.current()
            .withValues(Caller.CURRENT_STREAM, caller, BYPASS, guarded::allowsAllMessages);
    Context outer = context.attach();
    try {
      return guarded.start(headers, next);
    } catch (RuntimeException e) {
      streams.remove(guarded);
      throw e;
    } finally {
      context.detach(outer);
    }
  }

  /**
   * Returns a predicate for the stream that this thread is starting. It tells whether the stream's
   * next message may bypass this interceptor.
   */
  public static BooleanSupplier currentStreamBypass() {
    return BYPASS.get();
  }

  /**
   * Returns the service that tells PD that this server enforces the policy, and under which name it
   * calls other servers.
   */
  public BindableService describeService(TlsIdentity identity) {
    return new EnforcerGrpc.EnforcerImplBase() {
      @Override
      public void describe(DescribeRequest request, StreamObserver<DescribeResponse> out) {
        out.onNext(
            DescribeResponse.newBuilder()
                .setName(identity.name())
                .addAllUsedNames(identity.usedNames())
                .setPolicyVersion(policy.source().getVersion())
                .build());
        out.onCompleted();
      }
    };
  }

  AccessPolicy policy() {
    return policy;
  }

  RequestFilter filter() {
    return filter;
  }

  AccessDeniedException recordDenial(String name, String action) {
    long count = denials.record();
    if (count > 0) {
      LOG.atWarn()
          .addKeyValue("identity", name)
          .addKeyValue("action", action)
          .addKeyValue("denials", count)
          .log("access denied");
    }
    String subject = name.isEmpty() ? "a caller without a certificate name" : '"' + name + '"';
    return AccessDeniedException.denied(subject + " may not " + action);
  }
}
