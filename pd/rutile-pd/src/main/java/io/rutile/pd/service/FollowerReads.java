package io.rutile.pd.service;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;

/** Tracks whether the current call allows a follower to handle it. */
final class FollowerReads {
  static final Metadata.Key<String> ALLOW =
      Metadata.Key.of("pd-allow-follower-handle", Metadata.ASCII_STRING_MARSHALLER);

  private static final Context.Key<Boolean> ALLOWED = Context.key("pd-allow-follower-handle");

  private FollowerReads() {}

  /** Starts the call locally, recording the header in its context. */
  static <Q, R> ServerCall.Listener<Q> start(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return headers.containsKey(ALLOW)
        ? Contexts.interceptCall(Context.current().withValue(ALLOWED, true), call, headers, next)
        : next.startCall(call, headers);
  }

  /** Whether the call on this thread allows a follower. */
  static boolean isAllowed() {
    return Boolean.TRUE.equals(ALLOWED.get());
  }
}
