package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.rutile.base.config.ConfigRecords;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.Gzip;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class GzipTest {
  private static final Gzip GZIP = new Gzip(4096);

  private static final MethodDescriptor<BytesValue, BytesValue> ECHO =
      MethodDescriptor.<BytesValue, BytesValue>newBuilder()
          .setType(MethodType.UNARY)
          .setFullMethodName("rutile.test.Echo/Bytes")
          .setRequestMarshaller(ProtoUtils.marshaller(BytesValue.getDefaultInstance()))
          .setResponseMarshaller(ProtoUtils.marshaller(BytesValue.getDefaultInstance()))
          .build();

  /** Message bytes on the wire, as the client sees them. */
  private final AtomicLong sentBytes = new AtomicLong();

  private final AtomicLong receivedBytes = new AtomicLong();

  @Test
  void bothSidesCompressLargeMessages() {
    assertThat(echo(GZIP, GZIP, 100_000)).isEqualTo(100_000);
    assertThat(sentBytes.get()).isBetween(1L, 10_000L);
    assertThat(receivedBytes.get()).isBetween(1L, 10_000L);
  }

  @Test
  void smallMessagesAreNotCompressed() {
    assertThat(echo(GZIP, GZIP, 4000)).isEqualTo(4000);
    assertThat(sentBytes.get()).isGreaterThanOrEqualTo(4000);
    assertThat(receivedBytes.get()).isGreaterThanOrEqualTo(4000);
  }

  @Test
  void aSideWithoutCompressionStillDecompresses() {
    assertThat(echo(null, GZIP, 100_000)).isEqualTo(100_000);
    assertThat(sentBytes.get()).isGreaterThanOrEqualTo(100_000);
    assertThat(receivedBytes.get()).isLessThan(10_000);
    assertThat(echo(GZIP, null, 100_000)).isEqualTo(100_000);
    assertThat(sentBytes.get()).isLessThan(10_000);
    assertThat(receivedBytes.get()).isGreaterThanOrEqualTo(100_000);
  }

  /** Echoes a compressible message of this size, and returns the size of the response. */
  private int echo(@Nullable Gzip requests, @Nullable Gzip responses, int size) {
    sentBytes.set(0);
    receivedBytes.set(0);
    ServerServiceDefinition service =
        ServerServiceDefinition.builder("rutile.test.Echo")
            .addMethod(
                ECHO,
                ServerCalls.asyncUnaryCall((request, response) -> {
                  response.onNext(request);
                  response.onCompleted();
                }))
            .build();
    ChannelOptions options =
        requests == null ? ChannelOptions.DEFAULT : ChannelOptions.DEFAULT.withGzip(requests);
    Map<String, Object> compression =
        responses == null
            ? Map.of()
            : Map.of(
                "server.grpc-compression-type",
                "gzip",
                "server.grpc-min-message-size-to-compress",
                responses.minMessageBytes());
    GrpcServerConfig config = ConfigRecords.with(GrpcServerConfig.defaults(), compression);
    try (OnePortServer server = OnePortServer.builder().config(config).service(service).start();
        ChannelPool channels = new ChannelPool(options)) {
      ManagedChannel channel = channels.channel("127.0.0.1:" + server.port());
      CallOptions tracedOptions = CallOptions.DEFAULT.withStreamTracerFactory(new WireSizeTracer());
      BytesValue message = BytesValue.of(ByteString.copyFrom(new byte[size]));
      return ClientCalls.blockingUnaryCall(channel, ECHO, tracedOptions, message).getValue().size();
    }
  }

  private final class WireSizeTracer extends ClientStreamTracer.Factory {
    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void outboundWireSize(long bytes) {
          sentBytes.addAndGet(bytes);
        }

        @Override
        public void inboundWireSize(long bytes) {
          receivedBytes.addAndGet(bytes);
        }
      };
    }
  }
}
