package io.rutile.backup.storage;

import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the {@code endpoint} option of an object store, which is empty for the provider's default
 * endpoint. User info and the query are dropped, and errors never quote them. Stateless.
 */
final class Endpoints {
  private static final Pattern ENDPOINT =
      Pattern.compile(
          "(?<scheme>(?i)https?)://(?:[^/?#]*@)?(?<host>\\[[0-9a-fA-F:.]+]|[\\w.-]+)"
              + "(?::(?<port>\\d{1,5}))?(?<path>/[^?#]*)?(?:[?#].*)?");

  private Endpoints() {}

  /** Checks the syntax without touching the network. */
  static void validate(String endpoint) {
    Optional<Matcher> unused = parse(endpoint);
  }

  static Optional<URI> resolve(String endpoint) {
    return parse(endpoint).map(Endpoints::toUri);
  }

  private static Optional<Matcher> parse(String endpoint) {
    if (endpoint.isEmpty()) {
      return Optional.empty();
    }
    Matcher parts = ENDPOINT.matcher(endpoint);
    if (!parts.matches()) {
      throw StorageUrl.invalid("the endpoint must have the form http[s]://HOST[:PORT]");
    }
    return Optional.of(parts);
  }

  private static URI toUri(Matcher parts) {
    String scheme = parts.group("scheme").toLowerCase(Locale.ROOT);
    String host = parts.group("host");
    int port = parts.group("port") == null ? -1 : Integer.parseInt(parts.group("port"));
    try {
      // Container names often have underscores, which Java's URI does not allow in a host.
      if (host.contains("_") && scheme.equals("http")) {
        host = InetAddress.getByName(host).getHostAddress();
      }
      return new URI(scheme, null, host, port, parts.group("path"), null, null);
    } catch (UnknownHostException e) {
      throw StorageException.transientFailure("failed to resolve endpoint host " + host, e);
    } catch (URISyntaxException e) {
      throw StorageUrl.invalid("the endpoint's host name is not valid");
    }
  }
}
