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
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;

/**
 * The SDK client of one bucket. Safe for use by any thread.
 *
 * <p>Without a configured region, requests are signed for {@code us-east-1} until the server
 * rejects one and reveals the bucket's region. SDK exceptions may quote credentials, so they never
 * leave this class, not even as a cause.
 */
final class S3Connection implements AutoCloseable {
  private static final Set<Integer> MAYBE_WRONG_REGION = Set.of(301, 307, 400);
  private static final int ATTEMPTS = 5;
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

  private final S3 s3;
  private final @Nullable URI endpoint;
  private final S3Credentials credentials;

  /** The last one is current; an earlier one may still have requests in flight. */
  private final List<S3Client> clients = new CopyOnWriteArrayList<>();

  S3Connection(S3 s3) {
    this.s3 = s3;
    this.endpoint = S3Endpoint.resolve(s3).orElse(null);
    Region region = s3.getRegion().isBlank() ? Region.US_EAST_1 : Region.of(s3.getRegion());
    try {
      this.credentials = new S3Credentials(s3, () -> tokenService(region));
      clients.add(newClient(region));
    } catch (RuntimeException e) {
      throw StorageException.refused(
          "invalid S3 options: " + S3Credentials.redact(String.valueOf(e.getMessage()), s3));
    }
  }

  private S3Client newClient(Region region) {
    S3ClientBuilder builder =
        S3Client.builder()
            .httpClientBuilder(http())
            .region(region)
            .credentialsProvider(credentials)
            // OSS supports only the virtual-hosted style.
            .forcePathStyle(
                s3.getForcePathStyle() && !s3.getProvider().equals(S3Options.OSS_PROVIDER))
            // Services other than Amazon's support neither its newer checksums nor signed chunks.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
            .overrideConfiguration(client -> client.retryStrategy(retries()));
    return (endpoint == null ? builder : builder.endpointOverride(endpoint)).build();
  }

  /** Amazon's, or the one that {@code AWS_ENDPOINT_URL_STS} names: never the bucket's endpoint. */
  private static StsClientBuilder tokenService(Region region) {
    return StsClient.builder().httpClientBuilder(http()).region(region);
  }

  private static UrlConnectionHttpClient.Builder http() {
    return UrlConnectionHttpClient.builder()
        .connectionTimeout(CONNECT_TIMEOUT)
        .socketTimeout(READ_TIMEOUT);
  }

  private static RetryStrategy retries() {
    return AwsRetryStrategy.standardRetryStrategy().toBuilder().maxAttempts(ATTEMPTS).build();
  }

  /**
   * Sends a repeatable request.
   *
   * @param what begins the message of a failure
   */
  <T> T call(String what, Function<S3Client, T> request) {
    try {
      S3Client client = clients.getLast();
      try {
        return request.apply(client);
      } catch (AwsServiceException e) {
        return request.apply(inBucketRegion(client, e).orElseThrow(() -> e));
      }
    } catch (RuntimeException e) {
      throw translate(what, e);
    }
  }

  /** A client for the bucket's region, if the request failed for being sent to another one. */
  private Optional<S3Client> inBucketRegion(S3Client used, AwsServiceException failure) {
    if (!s3.getRegion().isBlank() || !MAYBE_WRONG_REGION.contains(failure.statusCode())) {
      return Optional.empty();
    }
    return bucketRegion(failure)
        .or(() -> lookUpRegion(used))
        .map(Region::of)
        .filter(region -> !region.equals(used.serviceClientConfiguration().region()))
        .map(region -> switchTo(region, used));
  }

  private synchronized S3Client switchTo(Region region, S3Client used) {
    if (clients.getLast() == used) {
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

  private StorageException translate(String what, RuntimeException failure) {
    String text = what + ": " + credentials.redact(String.valueOf(failure.getMessage()));
    IOException cause = Secrets.withoutMessage(failure);
    if (failure instanceof AwsServiceException answer) {
      return isExpired(answer)
          ? StorageException.denied(text, cause)
          : StorageException.ofStatus(answer.statusCode(), text, cause);
    }
    return failure instanceof SdkException
        ? StorageException.disturbed(text, cause)
        : StorageException.failed(text, cause);
  }

  /** S3 rejects an expired session token with status 400, not 403. */
  private static boolean isExpired(AwsServiceException answer) {
    return answer.awsErrorDetails() != null
        && "ExpiredToken".equals(answer.awsErrorDetails().errorCode());
  }

  @Override
  public void close() {
    clients.forEach(S3Client::close); // closes the credentials too
  }
}
