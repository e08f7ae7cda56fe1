package io.rutile.backup.storage;

import io.rutile.proto.backup.S3;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * The credentials for a bucket: the request's keys, else its profile, else the default AWS
 * credential chain on this machine. If the request names a role, they are used to assume it.
 * Thread-safe.
 */
final class S3Credentials implements AwsCredentialsProvider, SdkAutoCloseable {
  private static final String SESSION = "rutile";

  private final S3 s3;
  private final AwsCredentialsProvider base;
  private final AwsCredentialsProvider effective;
  private final @Nullable StsClient stsClient;
  private volatile @Nullable AwsCredentials lastResolved;

  /** The {@code tokenService} is used only to assume a role. */
  S3Credentials(S3 s3, Supplier<StsClientBuilder> tokenService) {
    this.s3 = s3;
    base = base(s3);
    if (s3.getRoleArn().isEmpty()) {
      stsClient = null;
      effective = base;
      return;
    }
    stsClient = tokenService.get().credentialsProvider(base).build();
    effective =
        StsAssumeRoleCredentialsProvider.builder()
            .stsClient(stsClient)
            .refreshRequest(request ->
                request
                    .roleArn(s3.getRoleArn())
                    .roleSessionName(SESSION)
                    .externalId(s3.getExternalId().isEmpty() ? null : s3.getExternalId()))
            .build();
  }

  private static AwsCredentialsProvider base(S3 s3) {
    if (!s3.getAccessKey().isEmpty() && !s3.getSecretAccessKey().isEmpty()) {
      return StaticCredentialsProvider.create(
          s3.getSessionToken().isEmpty()
              ? AwsBasicCredentials.create(s3.getAccessKey(), s3.getSecretAccessKey())
              : AwsSessionCredentials.create(
                  s3.getAccessKey(), s3.getSecretAccessKey(), s3.getSessionToken()));
    }
    return s3.getProfile().isEmpty()
        ? DefaultCredentialsProvider.builder().build()
        : ProfileCredentialsProvider.create(s3.getProfile());
  }

  @Override
  public AwsCredentials resolveCredentials() {
    AwsCredentials resolved = effective.resolveCredentials();
    lastResolved = resolved;
    return resolved;
  }

  /** The SDK calls this when S3 rejects a token as expired, so that the retry gets a new one. */
  @Override
  public CompletableFuture<Void> invalidate(AwsCredentialsIdentity rejected) {
    return effective.invalidate(rejected);
  }

  /** Masks the configured credentials, and those that requests were last signed with. */
  String redact(String message) {
    String redacted = redact(message, s3);
    AwsCredentials used = lastResolved;
    if (used == null) {
      return redacted;
    }
    String token = used instanceof AwsSessionCredentials session ? session.sessionToken() : "";
    return Secrets.mask(redacted, token, used.secretAccessKey(), used.accessKeyId());
  }

  /** Masks the configured credentials. */
  static String redact(String message, S3 s3) {
    return Secrets.mask(
        message,
        s3.getSessionToken(),
        s3.getSecretAccessKey(),
        s3.getAccessKey(),
        s3.getExternalId(),
        s3.getSseKmsKeyId());
  }

  @Override
  public void close() {
    if (stsClient != null) {
      close(effective);
      stsClient.close();
    }
    close(base);
  }

  private static void close(AwsCredentialsProvider provider) {
    if (provider instanceof SdkAutoCloseable closeable) {
      closeable.close();
    }
  }
}
