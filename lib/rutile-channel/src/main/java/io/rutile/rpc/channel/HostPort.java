package io.rutile.rpc.channel;

import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and port of an address or URL. Use this instead of {@link URI#getHost()}, which is null
 * for the names with underscores that Docker assigns.
 *
 * @param host a name or an IP address; an IPv6 address keeps its brackets
 * @param port -1 if there is none
 */
public record HostPort(String host, int port) {
  private static final Pattern ADDRESS =
      Pattern.compile(
          "(?:[a-zA-Z]+://)?(?:[^/?@]*@)?"
              + "(?<host>[\\w.-]+|\\[[\\w:.%-]+])(?::(?<port>\\d{1,5}))?(?:[/?].*)?");

  /**
   * Parses {@code [scheme://][user@]host[:port][/path]}.
   *
   * @throws IllegalArgumentException if the address is malformed
   */
  public static HostPort parse(String address) {
    Matcher parts = match(address);
    String port = parts.group("port");
    return new HostPort(parts.group("host"), port == null ? -1 : Integer.parseInt(port));
  }

  /**
   * Converts a URL for {@code java.net.http}. A host name that it would reject is replaced by its
   * IP address, so this may block.
   *
   * @throws IllegalArgumentException if the URL is malformed
   */
  public static URI httpUri(String url) throws UnknownHostException {
    URI uri = URI.create(url);
    if (uri.getHost() != null) {
      return uri;
    }
    Matcher parts = match(url);
    String ip = InetAddress.getByName(parts.group("host")).getHostAddress();
    return URI.create(
        url.substring(0, parts.start("host"))
            + (ip.contains(":") ? "[" + ip + "]" : ip)
            + url.substring(parts.end("host")));
  }

  private static Matcher match(String address) {
    Matcher parts = ADDRESS.matcher(address);
    if (!parts.matches()
        || (parts.group("port") != null && Integer.parseInt(parts.group("port")) > 65_535)) {
      throw new IllegalArgumentException("invalid address \"" + address + "\": expected host:port");
    }
    return parts;
  }
}
