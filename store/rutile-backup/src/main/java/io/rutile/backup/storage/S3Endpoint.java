package io.rutile.backup.storage;

import io.rutile.proto.backup.S3OrBuilder;
import java.net.URI;
import java.util.Optional;

/** The server that holds an S3 bucket. Stateless. */
final class S3Endpoint {
  private S3Endpoint() {}

  /** Checks the syntax without touching the network. */
  static void validate(S3OrBuilder s3) {
    Endpoints.validate(text(s3));
  }

  /** Returns the endpoint, or empty for Amazon S3, whose endpoint is derived from the region. */
  static Optional<URI> resolve(S3OrBuilder s3) {
    return Endpoints.resolve(text(s3));
  }

  private static String text(S3OrBuilder s3) {
    return s3.getEndpoint().isEmpty() ? defaultEndpoint(s3) : s3.getEndpoint();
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
}
