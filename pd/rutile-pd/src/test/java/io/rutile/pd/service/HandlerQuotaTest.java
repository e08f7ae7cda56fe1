package io.rutile.pd.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.QueryRegionRequest;
import io.rutile.proto.pdpb.QueryRegionResponse;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandlerQuotaTest {
  private final MemoryQuota quota = new MemoryQuota(4 << 20);
  private final List<Runnable> checks = new ArrayList<>();
  private final List<Runnable> events = new ArrayList<>();
  private final HandlerQuota handlers =
      new HandlerQuota(
          quota,
          (_, check) -> {
            checks.add(check);
            return () -> false;
          });

  private void check() {
    checks.removeFirst().run();
    events.forEach(Runnable::run);
    events.clear();
  }

  @Test
  void streamsThatWaitForABusyEventLoopSurvive() {
    List<UnreadCall> calls = List.of(send(), send(), send());
    checks.removeFirst().run();
    calls.forEach(call -> call.listener.onReady()); // drained late, and already full again
    check();
    assertThat(calls).extracting(call -> call.status).containsOnly(Status.Code.OK);
  }

  @Test
  void streamsThatPauseTogetherForAMomentSurvive() {
    List<UnreadCall> calls = List.of(send(), send(), send());
    for (UnreadCall call : calls) {
      call.ready = true;
      call.listener.onReady();
      call.ready = false;
      call.listener.onMessage(QueryRegionRequest.getDefaultInstance());
    }
    check();
    assertThat(calls).extracting(call -> call.status).containsOnly(Status.Code.OK);
    check();
    assertThat(calls.getFirst().status).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void theLongestPausedStreamMakesRoom() {
    List<UnreadCall> calls = List.of(send(), send(), send());
    calls.getLast().listener.onCancel();
    assertThat(send().status).isEqualTo(Status.Code.OK);
    check();
    assertThat(calls)
        .extracting(call -> call.status)
        .containsExactly(Status.Code.UNAVAILABLE, Status.Code.OK, Status.Code.OK);
  }

  @Test
  void aWatchLeavesFewEventsInTheTransport() {
    List<Integer> thresholds = new ArrayList<>();
    handlers.interceptCall(
        new SimpleForwardingServerCall<QueryRegionRequest, QueryRegionResponse>(new UnreadCall()) {
          @Override
          public MethodDescriptor<QueryRegionRequest, QueryRegionResponse> getMethodDescriptor() {
            return super.getMethodDescriptor().toBuilder()
                .setFullMethodName("etcdserverpb.Watch/Watch")
                .build();
          }

          @Override
          public void setOnReadyThreshold(int bytes) {
            thresholds.add(bytes);
          }
        },
        new Metadata(),
        (_, _) -> new ServerCall.Listener<>() {});
    assertThat(thresholds).containsExactly(4 << 10);
  }

  private UnreadCall send() {
    UnreadCall call = new UnreadCall();
    call.listener.onMessage(QueryRegionRequest.getDefaultInstance());
    return call;
  }

  private final class UnreadCall extends ServerCall<QueryRegionRequest, QueryRegionResponse> {
    boolean ready;
    Status.Code status = Status.Code.OK;
    final Listener<QueryRegionRequest> listener =
        handlers.interceptCall(
            this,
            new Metadata(),
            (call, _) ->
                new Listener<QueryRegionRequest>() {
                  @Override
                  public void onMessage(QueryRegionRequest request) {
                    call.sendMessage(QueryRegionResponse.getDefaultInstance());
                  }
                });

    @Override
    public void triggerEvent(Object event) {
      events.add(() -> listener.onEvent(event));
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(QueryRegionResponse response) {}

    @Override
    public void close(Status closed, Metadata trailers) {
      status = closed.getCode();
    }

    @Override
    public boolean isReady() {
      return ready;
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<QueryRegionRequest, QueryRegionResponse> getMethodDescriptor() {
      return PDGrpc.getQueryRegionMethod();
    }
  }
}
