package io.rutile.backup.storage;

import io.rutile.proto.backup.S3OrBuilder;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The server that holds a bucket. Errors never quote the endpoint, which may have user info. */
final class S3Endpoint {
  private static final Pattern ENDPOINT =
      Pattern.compile(
          "(?<scheme>(?i)https?)://(?:[^/?#]*@)?(?<host>\\[[0-9a-fA-F:.]+]|[\\w.-]+)"
              + "(?::(?<port>\\d{1,5}))?(?<path>/[^?#]*)?(?:[?#].*)?");

  private S3Endpoint() {}

  /** Checks the syntax without touching the network. */
  static void validate(S3OrBuilder s3) {
    Optional<Matcher> unused = parse(s3);
  }

  /** Empty for Amazon S3, whose endpoint follows from the region. */
  static Optional<URI> resolve(S3OrBuilder s3) {
    return parse(s3).map(S3Endpoint::toUri);
  }

  private static Optional<Matcher> parse(S3OrBuilder s3) {
    String endpoint = s3.getEndpoint().isEmpty() ? defaultEndpoint(s3) : s3.getEndpoint();
    if (endpoint.isEmpty()) {
      return Optional.empty();
    }
    Matcher parts = ENDPOINT.matcher(endpoint);
    if (!parts.matches()) {
      throw StorageUrl.invalid("the endpoint must have the form http[s]://HOST[:PORT]");
    }
    return Optional.of(parts);
  }

  /** OSS and KS3 are reached through their S3-compatible APIs. */
  private static String defaultEndpoint(S3OrBuilder s3) {
    boolean oss = s3.getProvider().equals(S3Options.OSS_PROVIDER);
    if (s3.getProvider().equals(S3Options.KS3_PROVIDER)) {
      throw StorageUrl.invalid("ks3:// needs the option endpoint");
    }
    if (oss && s3.getRegion().isEmpty()) {
      throw StorageUrl.invalid("oss:// needs the option region or endpoint");
    }
    return oss ? "https://oss-" + s3.getRegion().replaceFirst("^oss-", "") + ".aliyuncs.com" : "";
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
      throw StorageException.disturbed("failed to resolve endpoint host " + host, e);
    } catch (URISyntaxException e) {
      throw StorageUrl.invalid("the endpoint's host name is not valid");
    }
  }
}
