package io.rutile.backup.storage;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An HTTP proxy on loopback that injects faults. It works on sockets, so that signed requests pass
 * unchanged and the server sees a cut connection too. A connection carries one request.
 */
final class FaultyProxy implements AutoCloseable {
  /**
   * The offset at which a body is cut. Shorter bodies pass unchanged and do not count toward the
   * fault's limit.
   */
  static final int CUT_AT_BYTES = 100_000;

  private static final Pattern LENGTH = Pattern.compile("(?im)^content-length: *(\\d+)");
  private static final Pattern EXPECT = Pattern.compile("(?im)^expect:.*\r\n");
  private static final Pattern CONNECTION = Pattern.compile("(?im)^connection:.*\r\n");

  sealed interface Fault {
    /**
     * Responds without contacting the server.
     *
     * @param headers the header lines, each ending with CRLF
     */
    record Response(int status, String headers, String body) implements Fault {}

    record CutUpload() implements Fault {}

    record CutDownload() implements Fault {}
  }

  private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final int serverPort;
  private final UnaryOperator<String> rewriteTarget;
  private final List<String> requests = new CopyOnWriteArrayList<>();

  private Fault fault;
  private int toSkip;
  private int limit;
  private int injected;

  /**
   * @param rewriteTarget maps the path and query of each request
   */
  FaultyProxy(int serverPort, UnaryOperator<String> rewriteTarget) throws IOException {
    this.serverPort = serverPort;
    this.rewriteTarget = rewriteTarget;
    Thread.ofPlatform().daemon().start(this::accept);
  }

  String url() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  /** Lets {@code skip} requests pass, and applies the fault to the next {@code times}. */
  synchronized void inject(int skip, int times, Fault next) {
    fault = next;
    toSkip = skip;
    limit = times;
    injected = 0;
  }

  void heal() {
    inject(0, 0, null);
    requests.clear();
  }

  /** How often the current fault was applied. */
  synchronized int injected() {
    return injected;
  }

  /** The request line and headers of each request since {@link #heal}. */
  List<String> requests() {
    return requests;
  }

  private synchronized <T extends Fault> T take(Class<T> kind) {
    if (!kind.isInstance(fault) || injected == limit || toSkip-- > 0) {
      return null;
    }
    injected++;
    return kind.cast(fault);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        Thread.ofPlatform().daemon().start(() -> serve(client));
      }
    } catch (IOException e) {
      // The proxy was closed.
    }
  }

  private void serve(Socket client) {
    try (client) {
      client.setTcpNoDelay(true);
      InputStream in = new BufferedInputStream(client.getInputStream());
      OutputStream out = client.getOutputStream();
      String head = readHead(in);
      requests.add(head);
      if (EXPECT.matcher(head).find()) {
        send(out, "HTTP/1.1 100 Continue\r\n\r\n");
      }
      byte[] body = in.readNBytes(contentLength(head));
      if (take(Fault.Response.class) instanceof Fault.Response injectedResponse) {
        String response = "HTTP/1.1 %d Injected\r\n%sContent-Length: %d\r\n\r\n";
        send(
            out,
            withConnectionClose(
                response.formatted(
                    injectedResponse.status,
                    injectedResponse.headers,
                    injectedResponse.body.length())));
        send(out, head.startsWith("HEAD") ? "" : injectedResponse.body);
      } else {
        forward(EXPECT.matcher(head).replaceFirst(""), body, out);
      }
    } catch (IOException e) {
      // The client sees a closed connection, as it would without a proxy.
    }
  }

  private void forward(String head, byte[] body, OutputStream client) throws IOException {
    try (Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort)) {
      server.setTcpNoDelay(true);
      String[] words = head.split(" ", 3);
      OutputStream out = server.getOutputStream();
      send(
          out,
          withConnectionClose(words[0] + " " + rewriteTarget.apply(words[1]) + " " + words[2]));
      if (body.length > CUT_AT_BYTES && take(Fault.CutUpload.class) != null) {
        out.write(body, 0, CUT_AT_BYTES);
        return;
      }
      out.write(body);
      InputStream in = new BufferedInputStream(server.getInputStream());
      String response = readHead(in);
      send(client, withConnectionClose(response));
      if (contentLength(response) > CUT_AT_BYTES
          && !head.startsWith("HEAD")
          && take(Fault.CutDownload.class) != null) {
        client.write(in.readNBytes(CUT_AT_BYTES));
      } else {
        in.transferTo(client);
      }
    }
  }

  private static String withConnectionClose(String head) {
    return CONNECTION
        .matcher(head)
        .replaceAll("")
        .replaceFirst("\r\n", "\r\nConnection: close\r\n");
  }

  private static int contentLength(String head) {
    Matcher length = LENGTH.matcher(head);
    return length.find() ? Integer.parseInt(length.group(1)) : 0;
  }

  private static String readHead(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException();
      }
      head.append((char) next);
    }
    return head.toString();
  }

  private static void send(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
