package io.rutile.cli.command;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import io.rutile.base.text.Causes;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.StringJoiner;

/**
 * Checks that a tool's {@code --pd} endpoints are reachable before the tool connects. The client
 * waits for a PD leader, which makes sense during an election, but only delays the error if the
 * address is mistyped.
 */
public final class PdEndpoints {
  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

  private PdEndpoints() {}

  /** Thrown when no endpoint accepts a connection. The message gives the cause for each. */
  public static final class UnreachableException extends RutileException {
    private UnreachableException(String causes) {
      super(ErrorCodes.SERVER_IO, ErrorCategory.CALLER, "cannot reach PD at " + causes);
    }
  }

  /**
   * @param endpoints the addresses as {@code host:port}, with or without a scheme
   * @throws UnreachableException unless at least one accepts a connection
   */
  public static void requireReachable(List<String> endpoints) {
    StringJoiner causes = new StringJoiner("; ");
    for (String endpoint : endpoints) {
      try (Socket socket = new Socket()) {
        socket.connect(address(endpoint), CONNECT_TIMEOUT_MILLIS);
        return;
      } catch (IOException e) {
        causes.add(endpoint + ": " + Causes.describe(e));
      } catch (IllegalArgumentException e) {
        causes.add(endpoint + ": expected HOST:PORT");
      }
    }
    throw new UnreachableException(causes.toString());
  }

  private static InetSocketAddress address(String endpoint) {
    String address = ChannelPool.withoutScheme(endpoint);
    int colon = address.lastIndexOf(':');
    if (colon < 0) {
      throw new IllegalArgumentException("no port");
    }
    return new InetSocketAddress(
        address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
  }
}
