package io.rutile.rpc.server;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.netty.util.internal.PlatformDependent;
import io.rutile.base.text.Texts;
import io.rutile.rpc.netty.DirectMemory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Limits the open calls of each method that streams its responses, because each has state in its
 * service that no quota counts. The limit is per method so that, for example, CDC clients cannot
 * lock out {@code BatchCommands}. Thread-safe.
 */
public final class ResponseStreamLimit implements ServerInterceptor {
  private final Map<String, Semaphore> free = new ConcurrentHashMap<>();
  private final Map<String, Integer> limits = new ConcurrentHashMap<>();
  private final int streamsMax;

  /** As many streams as fit in a quarter of the process's network buffers. */
  public ResponseStreamLimit() {
    this(
        Math.clamp(
            PlatformDependent.maxDirectMemory() / 4 / DirectMemory.MAX_POOLED_BYTES,
            1,
            Integer.MAX_VALUE));
  }

  ResponseStreamLimit(int streamsMax) {
    this.streamsMax = streamsMax;
  }

  /** Gives a method a limit of its own. To be called before the server starts. */
  public ResponseStreamLimit with(MethodDescriptor<?, ?> method, int streams) {
    limits.put(method.getFullMethodName(), streams);
    return this;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    // An unknown method only gets an error, and its name is the client's choice.
    if (method.getType().serverSendsOneMessage()
        || method.getType() == MethodDescriptor.MethodType.UNKNOWN) {
      return next.startCall(call, headers);
    }
    int limit = limits.getOrDefault(method.getFullMethodName(), streamsMax);
    Semaphore places = free.computeIfAbsent(method.getFullMethodName(), _ -> new Semaphore(limit));
    if (!places.tryAcquire()) {
      String why =
          Texts.format(
              "too many %s streams: the server has memory for %d; close some or give it more memory",
              method.getBareMethodName(), limit);
      call.close(Status.RESOURCE_EXHAUSTED.withDescription(why), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    // gRPC cancels the context however the call ends.
    Context.current().addListener(_ -> places.release(), Runnable::run);
    return next.startCall(call, headers);
  }
}
