package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DisconnectLogFilterTest {
  private static final int RESPONSE_BYTES = 8 << 20;

  private final Queue<String> logged = new ConcurrentLinkedQueue<>();

  /** A strong reference: an unreferenced logger is garbage-collected. */
  private final Logger grpc = Logger.getLogger("io.grpc.netty");

  @Test
  void aDisconnectDuringAResponseLogsNothing() throws Exception {
    CountDownLatch cancelled = new CountDownLatch(1);
    Handler recorder = recorder();
    grpc.addHandler(recorder);
    try (OnePortServer server =
            OnePortServer.builder()
                .service(
                    EchoService.with((request, response) -> {
                      ((io.grpc.stub.ServerCallStreamObserver<byte[]>) response)
                          .setOnCancelHandler(cancelled::countDown);
                      response.onNext(new byte[RESPONSE_BYTES]);
                      response.onCompleted();
                    }))
                .start();
        TcpProxy proxy = new TcpProxy(server.port());
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      ClientCall<byte[], byte[]> call =
          channels
              .channel("127.0.0.1:" + proxy.port())
              .newCall(EchoService.ECHO, CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(new byte[1]);
      call.halfClose();
      call.request(1);
      proxy.resetDuringResponse();
      cancelled.await();
    } finally {
      grpc.removeHandler(recorder);
    }
    assertThat(logged).isEmpty();
  }

  private Handler recorder() {
    return new Handler() {
      @Override
      public void publish(LogRecord event) {
        logged.add(event.getLoggerName() + ": " + event.getMessage() + " " + event.getThrown());
      }

      @Override
      public void flush() {}

      @Override
      public void close() {}
    };
  }

  /** A TCP proxy whose connection the test can reset. */
  private static final class TcpProxy implements AutoCloseable {
    private final ServerSocket listener;
    private final CountDownLatch responseStarted = new CountDownLatch(1);
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();

    TcpProxy(int serverPort) throws IOException {
      listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
      Thread.startVirtualThread(() -> {
        try {
          Socket client = listener.accept();
          Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
          sockets.add(client);
          sockets.add(server);
          Thread.startVirtualThread(() -> copy(client, server, Integer.MAX_VALUE));
          copy(server, client, RESPONSE_BYTES / 256);
          responseStarted.countDown();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      });
    }

    int port() {
      return listener.getLocalPort();
    }

    private static void copy(Socket from, Socket to, int bytes) {
      try {
        InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream();
        byte[] buffer = new byte[4096];
        for (int remaining = bytes; remaining > 0; ) {
          int count = in.read(buffer, 0, Math.min(remaining, buffer.length));
          if (count < 0) {
            return;
          }
          out.write(buffer, 0, count);
          remaining -= count;
        }
      } catch (IOException e) {
        // The connection was reset.
      }
    }

    /** Resets both ends once the response has started. */
    void resetDuringResponse() throws Exception {
      responseStarted.await();
      close();
    }

    @Override
    public void close() throws IOException {
      listener.close();
      for (Socket socket : sockets) {
        socket.setSoLinger(true, 0);
        socket.close();
      }
      sockets.clear();
    }
  }
}
