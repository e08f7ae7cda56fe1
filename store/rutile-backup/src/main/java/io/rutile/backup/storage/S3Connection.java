package io.rutile.backup.storage;

import io.rutile.proto.backup.S3;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;

/**
 * The SDK client of one bucket. Thread-safe.
 *
 * <p>Requests are signed for the configured region, or else {@code us-east-1}, until the server
 * rejects one and reveals the bucket's region. SDK exceptions may quote credentials, so they never
 * leave this class, not even as a cause.
 */
final class S3Connection implements AutoCloseable {
  private static final Set<Integer> MAYBE_WRONG_REGION = Set.of(301, 307, 400);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

  private final S3 s3;
  private final Retries retries;
  private final S3HttpClient http;
  private final @Nullable URI endpoint;
  private final S3Credentials credentials;

  /** The last client is the current one. Earlier clients may still have requests in flight. */
  private final List<S3Client> clients = new CopyOnWriteArrayList<>();

  S3Connection(S3 s3, Retries retries) {
    S3Options.validateRole(s3);
    this.s3 = s3;
    this.retries = retries;
    this.http = new S3HttpClient(http().build(), retries.stallTimeout());
    this.endpoint = S3Endpoint.resolve(s3).orElse(null);
    Region region = s3.getRegion().isBlank() ? Region.US_EAST_1 : Region.of(s3.getRegion());
    try {
      this.credentials = new S3Credentials(s3, () -> tokenService(region));
      clients.add(newClient(region));
    } catch (RuntimeException e) {
      throw StorageException.invalidRequest(
          "invalid S3 options: " + S3Credentials.redact(String.valueOf(e.getMessage()), s3));
    }
  }

  private S3Client newClient(Region region) {
    S3ClientBuilder builder =
        S3Client.builder()
            .httpClient(http)
            .region(region)
            .credentialsProvider(credentials)
            // OSS supports only the virtual-hosted style.
            .forcePathStyle(
                s3.getForcePathStyle() && !s3.getProvider().equals(S3Options.OSS_PROVIDER))
            // Services other than Amazon's support neither its newer checksums nor signed chunks.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(service ->
                service
                    .chunkedEncodingEnabled(false)
                    // The JDK drops the body of an error that answers "Expect: 100-continue".
                    .expectContinueEnabled(false))
            .overrideConfiguration(client -> client.retryStrategy(retryStrategy()));
    return (endpoint == null ? builder : builder.endpointOverride(endpoint)).build();
  }

  /** Uses Amazon's STS or {@code AWS_ENDPOINT_URL_STS}, but never the bucket's endpoint. */
  private static StsClientBuilder tokenService(Region region) {
    return StsClient.builder().httpClientBuilder(http()).region(region);
  }

  private static UrlConnectionHttpClient.Builder http() {
    return UrlConnectionHttpClient.builder()
        .connectionTimeout(CONNECT_TIMEOUT)
        .socketTimeout(READ_TIMEOUT);
  }

  private RetryStrategy retryStrategy() {
    return AwsRetryStrategy.standardRetryStrategy().toBuilder()
        .maxAttempts(retries.attempts())
        .circuitBreakerEnabled(false)
        // The SDK also retries an expired token. That error should reach the caller in seconds.
        .treatAsThrottling(
            failure -> failure instanceof AwsServiceException refusal && !isExpired(refusal))
        .throttlingBackoffStrategy(backoff(retries.maxBackoff()))
        .backoffStrategy(backoff(retries.networkBackoff()))
        .build();
  }

  private BackoffStrategy backoff(Duration limit) {
    return BackoffStrategy.exponentialDelayHalfJitter(retries.firstBackoff(), limit);
  }

  /** Sends a request that is safe to retry. Error messages start with {@code errorPrefix}. */
  <T> T call(String errorPrefix, Function<S3Client, T> request) {
    try {
      S3Client client = clients.getLast();
      try {
        return request.apply(client);
      } catch (AwsServiceException e) {
        return request.apply(clientForBucketRegion(client, e).orElseThrow(() -> e));
      }
    } catch (RuntimeException e) {
      throw translate(errorPrefix, e);
    }
  }

  /** Returns a client for the bucket's region, if the failed request went to the wrong region. */
  private Optional<S3Client> clientForBucketRegion(
      S3Client failedClient, AwsServiceException failure) {
    // Other providers may report a region that they do not accept.
    boolean canDiscoverRegion =
        s3.getRegion().isBlank() || s3.getProvider().isEmpty() || s3.getProvider().equals("aws");
    if (!canDiscoverRegion || !MAYBE_WRONG_REGION.contains(failure.statusCode())) {
      return Optional.empty();
    }
    return bucketRegion(failure)
        .or(() -> lookUpRegion(failedClient))
        .map(Region::of)
        .filter(region -> !region.equals(failedClient.serviceClientConfiguration().region()))
        .map(region -> switchTo(region, failedClient));
  }

  private synchronized S3Client switchTo(Region region, S3Client failedClient) {
    if (clients.getLast() == failedClient) {
      clients.add(newClient(region));
    }
    return clients.getLast();
  }

  private Optional<String> lookUpRegion(S3Client client) {
    try {
      return Optional.ofNullable(
          client.headBucket(head -> head.bucket(s3.getBucket())).bucketRegion());
    } catch (AwsServiceException e) {
      return bucketRegion(e);
    }
  }

  private static Optional<String> bucketRegion(AwsServiceException failure) {
    return Optional.ofNullable(failure.awsErrorDetails())
        .map(details -> details.sdkHttpResponse())
        .flatMap(response -> response.firstMatchingHeader("x-amz-bucket-region"));
  }

  private StorageException translate(String errorPrefix, RuntimeException failure) {
    String text = errorPrefix + ": " + credentials.redact(String.valueOf(failure.getMessage()));
    if (text.contains("service module must be on the class path")) {
      return StorageException.unsupported(
          "AWS profiles that use SSO or 'aws login' are not supported; set the variables that"
              + " 'aws configure export-credentials --format env' prints instead");
    }
    IOException cause = Secrets.withoutMessage(failure);
    if (failure instanceof AwsServiceException serviceError) {
      return isExpired(serviceError)
          ? StorageException.denied(text, cause)
          : StorageException.ofStatus(serviceError.statusCode(), text, cause);
    }
    return failure instanceof SdkException
        ? StorageException.transientFailure(text, cause)
        : StorageException.failed(text, cause);
  }

  /** S3 rejects an expired session token with status 400, not 403. */
  private static boolean isExpired(AwsServiceException serviceError) {
    return serviceError.awsErrorDetails() != null
        && "ExpiredToken".equals(serviceError.awsErrorDetails().errorCode());
  }

  @Override
  public void close() {
    clients.forEach(S3Client::close); // This also closes the credentials.
    http.close();
  }
}
