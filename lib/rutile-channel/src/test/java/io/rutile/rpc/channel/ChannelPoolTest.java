package io.rutile.rpc.channel;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
class ChannelPoolTest {
  private static final String PURPOSE = "raft";
  private static final MethodDescriptor<String, String> GET_IP =
      MethodDescriptor.newBuilder(new StringMarshaller(), new StringMarshaller())
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("test/Who")
          .build();

  private final List<Server> servers = new ArrayList<>();
  private volatile String ip = "127.0.0.1";
  private volatile boolean dnsDown;
  private final ChannelPool pool = new ChannelPool(ChannelOptions.DEFAULT, null, this::lookUp);

  @AfterEach
  void close() {
    pool.close();
    servers.forEach(Server::shutdownNow);
  }

  @Test
  void reconnectResolvesTheNameAgain() throws IOException {
    int port = serve("127.0.0.1", 0);
    serve("127.0.0.2", port);
    ServerTarget target = new ServerTarget(1, 1, "http://db_tikv:" + port);
    Channel channel = pool.channel(target, PURPOSE);
    assertThat(serverIp(channel)).isEqualTo("127.0.0.1");
    ip = "127.0.0.2";
    assertThat(serverIp(channel)).isEqualTo("127.0.0.1");

    reconnect(target);

    assertThat(serverIp(channel)).isEqualTo("127.0.0.2");
  }

  @Test
  void reconnectDuringADnsOutageKeepsTheLastAddress() throws IOException {
    ServerTarget target = new ServerTarget(1, 0, "pd:" + serve("127.0.0.1", 0));
    Channel channel = pool.channel(target, PURPOSE);
    assertThat(serverIp(channel)).isEqualTo("127.0.0.1");
    dnsDown = true;

    reconnect(target);

    assertThat(serverIp(channel)).isEqualTo("127.0.0.1");
  }

  @Test
  void malformedAddressFailsTheCall() {
    for (String address : List.of("", "a b:1", "host:port", "host:65536")) {
      Channel channel = pool.channel(address);
      assertThatThrownBy(() -> serverIp(channel))
          .hasMessageContainingAll("UNAVAILABLE", "expected host:port");
    }
  }

  @Test
  void parsesAddressesAndUrls() {
    assertThat(HostPort.parse("http://db_pd:2379/pd?a=b")).isEqualTo(new HostPort("db_pd", 2379));
    assertThat(HostPort.parse("db_tikv.1.9xk")).isEqualTo(new HostPort("db_tikv.1.9xk", -1));
    assertThat(HostPort.parse("http://user:secret@pd:2379")).isEqualTo(new HostPort("pd", 2379));
    assertThat(HostPort.parse("[::1]:0")).isEqualTo(new HostPort("[::1]", 0));
  }

  /** Reconnects once, and waits until the old connection takes no more calls. */
  private void reconnect(ServerTarget target) {
    ManagedChannel connection = pool.channel(target.address(), target.storeId() + "#" + PURPOSE);
    // A call can return before gRPC reports its channel as ready.
    await().until(() -> connection.getState(false) == ConnectivityState.READY);
    pool.reconnect(target);
    await().until(() -> connection.getState(false) == ConnectivityState.IDLE);
  }

  private InetAddress[] lookUp(String host) throws UnknownHostException {
    if (dnsDown) {
      throw new UnknownHostException(host);
    }
    return InetAddress.getAllByName(ip);
  }

  private int serve(String host, int port) throws IOException {
    var service =
        ServerServiceDefinition.builder("test")
            .addMethod(
                GET_IP,
                ServerCalls.asyncUnaryCall((request, response) -> {
                  response.onNext(host);
                  response.onCompleted();
                }))
            .build();
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(host, port))
            .addService(service)
            .build();
    servers.add(server.start());
    return server.getPort();
  }

  private static String serverIp(Channel channel) {
    return ClientCalls.blockingUnaryCall(channel, GET_IP, CallOptions.DEFAULT, "");
  }

  private static final class StringMarshaller implements MethodDescriptor.Marshaller<String> {
    @Override
    public InputStream stream(String value) {
      return new ByteArrayInputStream(value.getBytes(UTF_8));
    }

    @Override
    public String parse(InputStream stream) {
      try {
        return new String(stream.readAllBytes(), UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
