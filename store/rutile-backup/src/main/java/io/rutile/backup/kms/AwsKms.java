package io.rutile.backup.kms;

import io.rutile.backup.storage.Retries;
import io.rutile.backup.storage.Secrets;
import io.rutile.base.text.Causes;
import io.rutile.engine.crypt.Kms;
import io.rutile.engine.crypt.KmsException;
import io.rutile.engine.crypt.KmsException.Kind;
import io.rutile.engine.crypt.MasterKeySettings;
import io.rutile.engine.crypt.WrappedKey;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kms.KmsClient;
import software.amazon.awssdk.services.kms.KmsClientBuilder;
import software.amazon.awssdk.services.kms.model.DataKeySpec;
import software.amazon.awssdk.services.kms.model.DecryptResponse;
import software.amazon.awssdk.services.kms.model.GenerateDataKeyResponse;

/** A key in AWS KMS. Like TiKV, it needs {@code kms:GenerateDataKey} and {@code kms:Decrypt}. */
record AwsKms(MasterKeySettings settings, AwsCredentialsProvider machineCredentials)
    implements Kms {
  private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(10);
  private static final Set<String> WRONG_KEY_ERRORS =
      Set.of("IncorrectKeyException", "AccessDeniedException");

  /** The backoff between these attempts totals at most 13 s, well within a call's deadline. */
  private static final int MAX_CREDENTIAL_LOOKUPS = 7;

  AwsKms(MasterKeySettings settings) {
    this(settings, AwsKms::fromDefaultChain);
  }

  private static AwsCredentials fromDefaultChain() {
    try (DefaultCredentialsProvider chain = DefaultCredentialsProvider.builder().build()) {
      return chain.resolveCredentials();
    }
  }

  @Override
  public String vendor() {
    return "AWS";
  }

  @Override
  public GeneratedKey generate() {
    GenerateDataKeyResponse key =
        call(client ->
            client.generateDataKey(
                request -> request.keyId(settings.keyId()).keySpec(DataKeySpec.AES_256)));
    String arn = Objects.requireNonNullElse(key.keyId(), "");
    return new GeneratedKey(
        key.plaintext().asByteArray(),
        new WrappedKey(vendor(), key.ciphertextBlob().asByteArray(), arn));
  }

  @Override
  public byte[] unwrap(WrappedKey key) {
    SdkBytes ciphertext = SdkBytes.fromByteArray(key.ciphertext());
    return call(client -> decrypt(client, ciphertext)).plaintext().asByteArray();
  }

  private DecryptResponse decrypt(KmsClient client, SdkBytes ciphertext) {
    try {
      return client.decrypt(request -> request.keyId(settings.keyId()).ciphertextBlob(ciphertext));
    } catch (AwsServiceException e) {
      if (!settings.keyId().contains("alias/")
          || !WRONG_KEY_ERRORS.contains(String.valueOf(e.awsErrorDetails().errorCode()))) {
        throw e;
      }
      // The alias may have moved to a new key. AWS finds the old one from the ciphertext.
      return client.decrypt(request -> request.ciphertextBlob(ciphertext));
    }
  }

  private <T> T call(Function<KmsClient, T> request) {
    AwsCredentials credentials = credentials();
    try (KmsClient client = client(credentials)) {
      return request.apply(client);
    } catch (AwsServiceException e) {
      String token = credentials instanceof AwsSessionCredentials s ? s.sessionToken() : "";
      String reason =
          Secrets.mask(
              e.awsErrorDetails().errorCode() + ": " + e.awsErrorDetails().errorMessage(),
              token,
              credentials.secretAccessKey(),
              credentials.accessKeyId());
      // AWS throttles with status 400.
      throw e.isThrottlingException()
          ? new KmsException(Kind.UNAVAILABLE, reason)
          : Failures.ofService(e.statusCode(), reason);
    }
  }

  private AwsCredentials credentials() {
    MasterKeySettings.Aws keys = settings.aws();
    if (!keys.accessKey().isEmpty()) {
      return AwsBasicCredentials.create(keys.accessKey(), keys.secretAccessKey());
    }
    // Retry, because the provider chain reports an outage of STS or the metadata service in the
    // same way as missing credentials.
    for (int attempt = 1; ; attempt++) {
      try {
        return machineCredentials.resolveCredentials();
      } catch (SdkClientException e) {
        if (attempt == MAX_CREDENTIAL_LOOKUPS || !Retries.DEFAULT.backOff(attempt)) {
          throw new KmsException(
              Kind.UNAVAILABLE,
              "found no credentials in the settings, the environment, a profile (SSO is not supported),"
                  + " a web identity token or the role of the container or instance");
        }
      }
    }
  }

  private KmsClient client(AwsCredentials credentials) {
    KmsClientBuilder builder =
        KmsClient.builder()
            .httpClientBuilder(
                UrlConnectionHttpClient.builder()
                    .connectionTimeout(SOCKET_TIMEOUT)
                    .socketTimeout(SOCKET_TIMEOUT))
            .credentialsProvider(StaticCredentialsProvider.create(credentials))
            .overrideConfiguration(
                client -> client.retryStrategy(AwsRetryStrategy.standardRetryStrategy()));
    try {
      if (!settings.region().isBlank()) {
        builder.region(Region.of(settings.region()));
      }
      if (!settings.endpoint().isEmpty()) {
        builder.endpointOverride(URI.create(settings.endpoint()));
      }
      return builder.build();
    } catch (SdkClientException | IllegalArgumentException e) {
      throw new KmsException(Kind.MISCONFIGURED, Causes.describe(e));
    }
  }
}
