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
  private final HandlerQuota handlers = new HandlerQuota(new MemoryQuota(4 << 20));

  @Test
  void watchStreamUsesSmallOnReadyThreshold() {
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

  private static final class UnreadCall
      extends ServerCall<QueryRegionRequest, QueryRegionResponse> {
    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(QueryRegionResponse response) {}

    @Override
    public void close(Status closed, Metadata trailers) {}

    @Override
    public boolean isReady() {
      return false;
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
