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
    Matcher matcher = match(address);
    String port = matcher.group("port");
    return new HostPort(matcher.group("host"), port == null ? -1 : Integer.parseInt(port));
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
    Matcher matcher = match(url);
    String ip = InetAddress.getByName(matcher.group("host")).getHostAddress();
    return URI.create(
        url.substring(0, matcher.start("host"))
            + (ip.contains(":") ? "[" + ip + "]" : ip)
            + url.substring(matcher.end("host")));
  }

  private static Matcher match(String address) {
    Matcher matcher = ADDRESS.matcher(address);
    if (!matcher.matches()
        || (matcher.group("port") != null && Integer.parseInt(matcher.group("port")) > 65_535)) {
      throw new IllegalArgumentException("invalid address \"" + address + "\": expected host:port");
    }
    return matcher;
  }
}
