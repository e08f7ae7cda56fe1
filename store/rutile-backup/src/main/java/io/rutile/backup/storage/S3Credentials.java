package io.rutile.backup.storage;

import io.rutile.proto.backup.S3;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;
import software.amazon.awssdk.utils.SdkAutoCloseable;

/**
 * The credentials for a bucket: the request's keys, else its profile, else the default AWS credential chain on this machine. If the request names a role, they are used to assume it. Thread-safe.
 */
final class S3Credentials implements AwsCredentialsProvider, SdkAutoCloseable {
  private static final String SESSION = "rutile";

  private final S3 place;
  private final AwsCredentialsProvider own;
  private final AwsCredentialsProvider acting;
  private final @Nullable StsClient tokens;
  private volatile @Nullable AwsCredentials lastResolved;

  /**
   * @param tokenService used only to assume a role
   */
  S3Credentials(S3 place, Supplier<StsClientBuilder> tokenService) {
    this.place = place;
    own = own(place);
    if (place.getRoleArn().isEmpty()) {
      tokens = null;
      acting = own;
      return;
    }
    tokens = tokenService.get().credentialsProvider(own).build();
    acting =
        StsAssumeRoleCredentialsProvider.builder()
            .stsClient(tokens)
            .refreshRequest(request ->
                request
                    .roleArn(place.getRoleArn())
                    .roleSessionName(SESSION)
                    .externalId(place.getExternalId().isEmpty() ? null : place.getExternalId()))
            .build();
  }

  private static AwsCredentialsProvider own(S3 place) {
    if (!place.getAccessKey().isEmpty() && !place.getSecretAccessKey().isEmpty()) {
      return StaticCredentialsProvider.create(
          place.getSessionToken().isEmpty()
              ? AwsBasicCredentials.create(place.getAccessKey(), place.getSecretAccessKey())
              : AwsSessionCredentials.create(
                  place.getAccessKey(), place.getSecretAccessKey(), place.getSessionToken()));
    }
    return place.getProfile().isEmpty()
        ? DefaultCredentialsProvider.builder().build()
        : ProfileCredentialsProvider.create(place.getProfile());
  }

  @Override
  public AwsCredentials resolveCredentials() {
    AwsCredentials resolved = acting.resolveCredentials();
    lastResolved = resolved;
    return resolved;
  }

  /** Masks the configured credentials, and those that requests were last signed with. */
  String redact(String message) {
    String redacted = redact(message, place);
    AwsCredentials used = lastResolved;
    if (used == null) {
      return redacted;
    }
    String token = used instanceof AwsSessionCredentials session ? session.sessionToken() : "";
    return Secrets.mask(redacted, token, used.secretAccessKey(), used.accessKeyId());
  }

  /** Masks the configured credentials. */
  static String redact(String message, S3 place) {
    return Secrets.mask(
        message,
        place.getSessionToken(),
        place.getSecretAccessKey(),
        place.getAccessKey(),
        place.getExternalId(),
        place.getSseKmsKeyId());
  }

  @Override
  public void close() {
    if (tokens != null) {
      close(acting);
      tokens.close();
    }
    close(own);
  }

  private static void close(AwsCredentialsProvider provider) {
    if (provider instanceof SdkAutoCloseable closeable) {
      closeable.close();
    }
  }
}
