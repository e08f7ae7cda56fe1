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
 * Who a bucket is asked as: the keys of the request, else its profile, else whoever Amazon's tools
 * would be on this machine. Where the request names a role, that one assumes it first. Safe for use
 * by any thread.
 */
final class S3Credentials implements AwsCredentialsProvider, SdkAutoCloseable {
  private static final String SESSION = "rutile";

  private final AwsCredentialsProvider own;
  private final AwsCredentialsProvider acting;
  private final @Nullable StsClient tokens;

  /**
   * @param tokenService asked only for a role
   */
  S3Credentials(S3 place, Supplier<StsClientBuilder> tokenService) {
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
    if (!place.getAccessKey().isEmpty()) {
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
    return acting.resolveCredentials();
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
