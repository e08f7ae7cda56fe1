package io.rutile.backup.storage;

import io.rutile.proto.backup.S3;
import io.rutile.proto.backup.S3OrBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** The options of an S3 URL. Immutable. */
final class S3Options {
  /** The providers that BR puts into requests for {@code oss://} and {@code ks3://}. */
  static final String OSS_PROVIDER = "oss-sdk";

  static final String KS3_PROVIDER = "ks3-sdk";

  private static final List<String> NAMES =
      List.of(
          "access-key",
          "acl",
          "endpoint",
          "external-id",
          "force-path-style",
          "object-lock-enabled",
          "profile",
          "provider",
          "region",
          "role-arn",
          "secret-access-key",
          "session-token",
          "sse",
          "sse-kms-key-id",
          "storage-class",
          "use-accelerate-endpoint");

  private static final Set<String> VIRTUAL_HOST_PROVIDERS = Set.of("alibaba", "netease", "tencent");

  private final UrlOptions options;

  S3Options(String query) {
    options = new UrlOptions(query, NAMES);
  }

  /** Converts all options except the bucket and the prefix. */
  S3.Builder toS3(String scheme, Map<String, String> environment) {
    S3.Builder s3 =
        S3.newBuilder()
            .setEndpoint(text("endpoint").replaceFirst("/$", ""))
            .setRegion(text("region"))
            .setStorageClass(text("storage-class"))
            .setSse(text("sse"))
            .setSseKmsKeyId(text("sse-kms-key-id"))
            .setAcl(text("acl"))
            .setProfile(text("profile"))
            .setRoleArn(text("role-arn"))
            .setExternalId(text("external-id"))
            .setProvider(
                switch (scheme) {
                  case "oss" -> OSS_PROVIDER;
                  case "ks3" -> KS3_PROVIDER;
                  default -> text("provider");
                })
            .setForcePathStyle(usesPathStyle())
            .setObjectLockEnabled(flag("object-lock-enabled", false));
    if (s3.getRegion().isEmpty()) {
      s3.setRegion(environment.getOrDefault("AWS_REGION", ""));
    }
    setCredentials(s3, environment);
    S3Endpoint.validate(s3);
    validateRole(s3);
    return s3;
  }

  /**
   * Rejects {@code role-arn} for other clouds, because only Amazon's STS is supported and it cannot
   * assume their roles.
   */
  static void validateRole(S3OrBuilder s3) {
    if (!s3.getRoleArn().isEmpty()
        && Set.of(OSS_PROVIDER, KS3_PROVIDER).contains(s3.getProvider())) {
      throw StorageUrl.invalid("role-arn is not supported with oss:// and ks3://; use access keys");
    }
  }

  private void setCredentials(S3.Builder s3, Map<String, String> environment) {
    String access = text("access-key");
    String secret = text("secret-access-key");
    boolean profile = !text("profile").isEmpty();
    if (!profile && access.isEmpty() != secret.isEmpty()) {
      throw StorageUrl.invalid(
          (access.isEmpty() ? "access-key" : "secret-access-key") + " is missing");
    }
    if (profile || !access.isEmpty()) {
      s3.setAccessKey(access).setSecretAccessKey(secret).setSessionToken(text("session-token"));
    } else {
      s3.setAccessKey(environment.getOrDefault("AWS_ACCESS_KEY_ID", ""))
          .setSecretAccessKey(environment.getOrDefault("AWS_SECRET_ACCESS_KEY", ""))
          .setSessionToken(environment.getOrDefault("AWS_SESSION_TOKEN", ""));
    }
  }

  /** Path-style addressing is the default, except on clouds that use the virtual-hosted style. */
  private boolean usesPathStyle() {
    if (VIRTUAL_HOST_PROVIDERS.contains(text("provider"))
        || flag("use-accelerate-endpoint", false)) {
      return false;
    }
    if (options.has("force-path-style")) {
      return flag("force-path-style", true);
    }
    boolean amazon =
        text("provider").equals("aws")
            || text("endpoint").contains("amazonaws.com")
            || !text("role-arn").isEmpty();
    return !amazon;
  }

  private String text(String name) {
    return options.text(name);
  }

  /** Parses a boolean option, accepting the spellings of Go's {@code strconv.ParseBool}. */
  private boolean flag(String name, boolean defaultValue) {
    return switch (text(name).toLowerCase(Locale.ROOT)) {
      case "1", "t", "true" -> true;
      case "0", "f", "false" -> false;
      default -> defaultValue;
    };
  }
}
