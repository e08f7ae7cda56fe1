package io.rutile.backup.storage;

import io.rutile.proto.backup.AzureBlobStorage;
import io.rutile.proto.backup.GCS;
import io.rutile.proto.backup.Local;
import io.rutile.proto.backup.Noop;
import io.rutile.proto.backup.S3;
import io.rutile.proto.backup.StorageBackend;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Storage URLs in BR's syntax: a path, {@code local:///path}, {@code s3://bucket/prefix?options}
 * (also {@code ks3} and {@code oss}), {@code gcs://} (also {@code gs}), {@code azure://} (also
 * {@code azblob}) or {@code noop://}. Stateless.
 *
 * <p>BR parses them with Go's {@code url.Parse}, which accepts much that {@link java.net.URI}
 * rejects, such as spaces in the path and underscores in the host. A URL may hold credentials
 * anywhere, so no error repeats it: use {@link #describe} to name a storage in a message.
 */
public final class StorageUrl {
  /** The generic syntax of RFC 3986, appendix B, with a mandatory scheme. */
  private static final Pattern URL =
      Pattern.compile(
          "(?<scheme>[a-zA-Z][a-zA-Z0-9.+-]*):(?://(?<authority>[^/?#]*))?(?<path>[^?#]*)"
              + "(?:\\?(?<query>[^#]*))?(?:#.*)?",
          Pattern.DOTALL);

  private static final Pattern CREDENTIALS =
      Pattern.compile("(?i)((access|account|encryption).key|(session|sas).token)=|//[^/]*:[^/]*@");
  private static final Pattern BUCKET = Pattern.compile("[^\\s%:\\\\^`{|}]+(:\\d*)?");
  private static final Set<String> SCHEMES =
      Set.of("local", "file", "noop", "s3", "ks3", "oss", "gcs", "gs", "azure", "azblob");

  private StorageUrl() {}

  /**
   * @param environment supplies the region and credentials that the URL leaves out
   * @throws StorageException when the URL is malformed or names an unsupported storage
   */
  public static StorageBackend parse(String text, Map<String, String> environment) {
    if (text.chars().anyMatch(Character::isISOControl)) {
      throw invalid("it contains a control character");
    }
    Matcher url = URL.matcher(text);
    String scheme = url.matches() ? url.group("scheme").toLowerCase(Locale.ROOT) : "";
    // A relative path may contain a colon, as in "daily-12:00".
    if (scheme.isEmpty() || (url.group("authority") == null && !SCHEMES.contains(scheme))) {
      return plainPath(text);
    }
    String path = unescape(url.group("path"), "the path");
    String authority = Objects.requireNonNullElse(url.group("authority"), "");
    String query = Objects.requireNonNullElse(url.group("query"), "");
    return switch (scheme) {
      case "local", "file" -> local(path);
      case "noop" -> StorageBackend.newBuilder().setNoop(Noop.getDefaultInstance()).build();
      case "s3", "ks3", "oss" -> {
        String bucket = bucket(scheme, authority);
        S3.Builder s3 = new S3Options(query).toS3(scheme, environment);
        yield StorageBackend.newBuilder()
            .setS3(s3.setBucket(bucket).setPrefix(trimSlashes(path)))
            .build();
      }
      case "gcs", "gs" -> {
        String bucket = bucket(scheme, authority);
        GCS.Builder gcs = GcsOptions.parse(query, environment);
        yield StorageBackend.newBuilder()
            .setGcs(gcs.setBucket(bucket).setPrefix(trimSlashes(path)))
            .build();
      }
      case "azure", "azblob" -> {
        String container = bucket(scheme, authority);
        AzureBlobStorage.Builder azure = AzureOptions.parse(query, environment);
        yield StorageBackend.newBuilder()
            .setAzureBlobStorage(azure.setBucket(container).setPrefix(trimSlashes(path)))
            .build();
      }
      default ->
          throw StorageException.invalidRequest(
              "storage "
                  + scheme
                  + ":// is not supported; use a directory, s3://, gcs:// or azure://");
    };
  }

  /**
   * Parses the URL of a log backup task. The task would outlive temporary AWS credentials from the
   * environment, so they are left out and each machine uses its own credentials.
   */
  public static StorageBackend parseForTask(String text, Map<String, String> environment) {
    Map<String, String> taskEnvironment = new HashMap<>(environment);
    if (!environment.getOrDefault("AWS_SESSION_TOKEN", "").isEmpty()) {
      taskEnvironment
          .keySet()
          .removeAll(Set.of("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"));
    }
    return parse(text, taskEnvironment);
  }

  /** Names a storage for messages and logs, without options or credentials. */
  public static String describe(StorageBackend backend) {
    return switch (backend.getBackendCase()) {
      case LOCAL -> backend.getLocal().getPath();
      case S3 -> "s3://" + backend.getS3().getBucket() + "/" + backend.getS3().getPrefix();
      case GCS -> "gcs://" + backend.getGcs().getBucket() + "/" + backend.getGcs().getPrefix();
      case AZURE_BLOB_STORAGE -> {
        AzureBlobStorage azure = backend.getAzureBlobStorage();
        yield "azure://" + azure.getBucket() + "/" + azure.getPrefix();
      }
      case NOOP, HDFS, CLOUD_DYNAMIC, BACKEND_NOT_SET ->
          backend.getBackendCase().name().toLowerCase(Locale.ROOT) + "://";
    };
  }

  /**
   * Parses a plain path. Text with credentials is rejected, so that a mistyped URL does not become
   * a directory with credentials in its name.
   */
  private static StorageBackend plainPath(String text) {
    if (CREDENTIALS.matcher(text).find()) {
      throw invalid("it has credentials but no scheme; expected SCHEME://BUCKET/PREFIX?OPTIONS");
    }
    return local(text);
  }

  private static StorageBackend local(String path) {
    if (path.isEmpty()) {
      throw invalid("the path is empty; expected /PATH or local:///PATH");
    }
    try {
      return StorageBackend.newBuilder()
          .setLocal(Local.newBuilder().setPath(Path.of(path).toAbsolutePath().toString()))
          .build();
    } catch (InvalidPathException e) {
      throw invalid(e.getReason());
    }
  }

  /** Returns the bucket name. User info is dropped, as in BR. */
  private static String bucket(String scheme, String authority) {
    String host = authority.substring(authority.lastIndexOf('@') + 1);
    if (host.isEmpty()) {
      throw invalid("please specify the bucket, as in " + scheme + "://BUCKET/PREFIX");
    }
    if (!BUCKET.matcher(host).matches()) {
      throw invalid("the bucket name contains an invalid character");
    }
    return host;
  }

  /** Returns the prefix with a trailing slash, or empty for the root. */
  static String folder(String prefix) {
    String trimmed = trimSlashes(prefix);
    return trimmed.isEmpty() ? "" : trimmed + "/";
  }

  private static String trimSlashes(String path) {
    return path.replaceAll("^/+|/+$", "");
  }

  /** Decodes percent escapes. A plus stays a plus: many secret keys contain one. */
  static String unescape(String text, String where) {
    try {
      return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      // Omit the cause, because its message quotes the text.
      throw invalid(where + " has a malformed escape; write % as %25");
    }
  }

  static StorageException invalid(String reason) {
    return StorageException.invalidRequest("invalid storage URL: " + reason);
  }
}
