package io.rutile.backup.storage;

import io.rutile.proto.backup.Local;
import io.rutile.proto.backup.Noop;
import io.rutile.proto.backup.S3;
import io.rutile.proto.backup.StorageBackend;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Names of storages as users write them, in BR's form: a path, {@code s3://bucket/prefix?...} or
 * {@code noop://}. Keys that are not in the address are taken from the environment. Stateless.
 */
public final class StorageUrl {
  private static final Set<String> S3_KEYS =
      Set.of(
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
          "storage-class");

  private StorageUrl() {}

  /**
   * @param environment the process's variables
   * @throws StorageException when it names no storage that is supported
   */
  public static StorageBackend parse(String text, Map<String, String> environment) {
    if (!text.contains("://")) {
      return local(text);
    }
    URI url;
    try {
      url = URI.create(text);
    } catch (IllegalArgumentException e) {
      throw StorageException.refused("not the address of a storage: " + e.getMessage());
    }
    return switch (url.getScheme()) {
      case "local", "file" -> local(url.getPath());
      case "noop" -> StorageBackend.newBuilder().setNoop(Noop.getDefaultInstance()).build();
      case "s3", "ks3" -> StorageBackend.newBuilder().setS3(s3(url, environment)).build();
      case String other ->
          throw StorageException.refused(
              other + "://: backups go to folders and to S3 and what speaks its protocol");
    };
  }

  private static StorageBackend local(String path) {
    return StorageBackend.newBuilder()
        .setLocal(Local.newBuilder().setPath(Path.of(path).toAbsolutePath().toString()))
        .build();
  }

  private static S3 s3(URI url, Map<String, String> environment) {
    if (url.getHost() == null) {
      throw StorageException.refused("the address names no bucket");
    }
    Map<String, String> given = query(url);
    String access = given.getOrDefault("access-key", "");
    boolean named = !access.isEmpty() || given.containsKey("profile");
    return S3.newBuilder()
        .setBucket(url.getHost())
        .setPrefix(url.getPath().replaceAll("^/+|/+$", ""))
        .setEndpoint(given.getOrDefault("endpoint", ""))
        .setRegion(given.getOrDefault("region", environment.getOrDefault("AWS_REGION", "")))
        .setStorageClass(given.getOrDefault("storage-class", ""))
        .setSse(given.getOrDefault("sse", ""))
        .setSseKmsKeyId(given.getOrDefault("sse-kms-key-id", ""))
        .setAcl(given.getOrDefault("acl", ""))
        .setProfile(given.getOrDefault("profile", ""))
        .setRoleArn(given.getOrDefault("role-arn", ""))
        .setExternalId(given.getOrDefault("external-id", ""))
        .setAccessKey(named ? access : environment.getOrDefault("AWS_ACCESS_KEY_ID", ""))
        .setSecretAccessKey(
            named
                ? given.getOrDefault("secret-access-key", "")
                : environment.getOrDefault("AWS_SECRET_ACCESS_KEY", ""))
        .setSessionToken(
            named
                ? given.getOrDefault("session-token", "")
                : environment.getOrDefault("AWS_SESSION_TOKEN", ""))
        .setForcePathStyle(
            Boolean.parseBoolean(
                given.getOrDefault("force-path-style", String.valueOf(isElsewhere(given)))))
        .setObjectLockEnabled(
            Boolean.parseBoolean(given.getOrDefault("object-lock-enabled", "false")))
        .build();
  }

  /** A server that is not Amazon's, nor of a cloud that has buckets in host names as it does. */
  private static boolean isElsewhere(Map<String, String> given) {
    return given.containsKey("endpoint") && !given.containsKey("provider");
  }

  private static Map<String, String> query(URI url) {
    Map<String, String> given = new HashMap<>();
    if (url.getRawQuery() == null) {
      return given;
    }
    for (String pair : url.getRawQuery().split("&")) {
      String[] parts = pair.split("=", 2);
      String key = parts[0].toLowerCase(Locale.ROOT).replace('_', '-');
      if (!S3_KEYS.contains(key)) {
        throw StorageException.refused("unknown parameter " + key + " of an S3 address");
      }
      // A plus is part of many keys, not a space.
      String value = parts.length < 2 ? "" : parts[1].replace("+", "%2B");
      given.put(key, URLDecoder.decode(value, StandardCharsets.UTF_8));
    }
    return given;
  }
}
