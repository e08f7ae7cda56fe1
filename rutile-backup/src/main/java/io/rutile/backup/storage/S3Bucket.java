package io.rutile.backup.storage;

import io.rutile.proto.backup.S3;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;

/**
 * A bucket of S3, or of a service that speaks its protocol. Objects up to one part's size are put
 * in one request, larger ones in parts. The client repeats what a busy service refuses.
 */
final class S3Bucket implements ObjectStorage {
  private static final int NOT_FOUND = 404;
  private static final int FORBIDDEN = 403;
  private static final int SERVER_ERROR = 500;
  private static final int TOO_MANY = 429;
  private static final int ATTEMPTS = 5;
  private static final int PARTS_MAX = 10_000;
  private static final Duration CONNECT = Duration.ofSeconds(10);
  private static final Duration SILENCE = Duration.ofSeconds(60);

  private final S3 place;
  private final String folder;
  private final long partBytes;
  private final S3Client client;

  /**
   * @param partBytes of an object that is put in parts; more when it would have too many
   */
  S3Bucket(S3 place, long partBytes) {
    this.place = place;
    this.partBytes = partBytes;
    String prefix = place.getPrefix().replaceAll("^/+|/+$", "");
    this.folder = prefix.isEmpty() ? "" : prefix + "/";
    Region region = Region.of(place.getRegion().isEmpty() ? "us-east-1" : place.getRegion());
    S3ClientBuilder builder =
        S3Client.builder()
            .httpClientBuilder(http())
            .region(region)
            .credentialsProvider(new S3Credentials(place, () -> tokenService(region)))
            .forcePathStyle(place.getForcePathStyle())
            // Other services than Amazon's know neither its newer checksums nor signed chunks.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
            .overrideConfiguration(client -> client.retryStrategy(retries()));
    if (!place.getEndpoint().isEmpty()) {
      builder.endpointOverride(URI.create(place.getEndpoint()));
    }
    this.client = builder.build();
  }

  /** Amazon's, or the one that {@code AWS_ENDPOINT_URL_STS} names: never the bucket's endpoint. */
  private static StsClientBuilder tokenService(Region region) {
    return StsClient.builder().httpClientBuilder(http()).region(region);
  }

  private static UrlConnectionHttpClient.Builder http() {
    return UrlConnectionHttpClient.builder().connectionTimeout(CONNECT).socketTimeout(SILENCE);
  }

  private static RetryStrategy retries() {
    return AwsRetryStrategy.standardRetryStrategy().toBuilder().maxAttempts(ATTEMPTS).build();
  }

  private static <T> T call(String what, Supplier<T> request) {
    try {
      return request.get();
    } catch (NoSuchKeyException e) {
      throw StorageException.notFound(what, e);
    } catch (AwsServiceException e) {
      String text = what + ": " + e.getMessage();
      throw switch (e.statusCode()) {
        case NOT_FOUND -> StorageException.notFound(text, e);
        case FORBIDDEN -> StorageException.denied(text, e);
        default ->
            e.statusCode() >= SERVER_ERROR || e.statusCode() == TOO_MANY
                ? StorageException.disturbed(text, e)
                : StorageException.failed(text, e);
      };
    } catch (SdkException e) {
      throw StorageException.disturbed(what + ": " + e.getMessage(), e);
    }
  }

  @Override
  public void write(String name, Path file) {
    try {
      long size = Files.size(file);
      if (size <= partBytes) {
        write(name, Files.readAllBytes(file));
      } else {
        writeParts(name, file, size);
      }
    } catch (IOException e) {
      throw StorageException.failed(file + " cannot be read", e);
    }
  }

  @Override
  public void write(String name, byte[] content) {
    PutObjectRequest.Builder request =
        PutObjectRequest.builder()
            .bucket(place.getBucket())
            .key(folder + name)
            .storageClass(set(place.getStorageClass()))
            .serverSideEncryption(set(place.getSse()))
            .ssekmsKeyId(set(place.getSseKmsKeyId()))
            .acl(set(place.getAcl()));
    if (place.getObjectLockEnabled()) {
      request.contentMD5(md5(content));
    }
    call(
        "failed to put object " + name,
        () -> client.putObject(request.build(), RequestBody.fromBytes(content)));
  }

  private static @Nullable String set(String value) {
    return value.isEmpty() ? null : value;
  }

  private static String md5(byte[] content) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has MD5", e);
    }
  }

  private void writeParts(String name, Path file, long size) throws IOException {
    String what = "failed to put object " + name;
    CreateMultipartUploadRequest begin =
        CreateMultipartUploadRequest.builder()
            .bucket(place.getBucket())
            .key(folder + name)
            .storageClass(set(place.getStorageClass()))
            .serverSideEncryption(set(place.getSse()))
            .ssekmsKeyId(set(place.getSseKmsKeyId()))
            .acl(set(place.getAcl()))
            .build();
    String upload = call(what, () -> client.createMultipartUpload(begin)).uploadId();
    boolean complete = false;
    try (InputStream in = Files.newInputStream(file)) {
      int length = (int) Math.max(partBytes, size / PARTS_MAX + 1);
      List<CompletedPart> parts = new ArrayList<>();
      for (byte[] part = in.readNBytes(length); part.length > 0; part = in.readNBytes(length)) {
        parts.add(writePart(name, upload, parts.size() + 1, part));
      }
      call(
          what,
          () ->
              client.completeMultipartUpload(request ->
                  request
                      .bucket(place.getBucket())
                      .key(folder + name)
                      .uploadId(upload)
                      .multipartUpload(all -> all.parts(parts))));
      complete = true;
    } finally {
      if (!complete) {
        abort(name, upload);
      }
    }
  }

  private CompletedPart writePart(String name, String upload, int number, byte[] part) {
    UploadPartRequest.Builder request =
        UploadPartRequest.builder()
            .bucket(place.getBucket())
            .key(folder + name)
            .uploadId(upload)
            .partNumber(number);
    if (place.getObjectLockEnabled()) {
      request.contentMD5(md5(part));
    }
    String tag =
        call(
                "failed to put part " + number + " of object " + name,
                () -> client.uploadPart(request.build(), RequestBody.fromBytes(part)))
            .eTag();
    return CompletedPart.builder().partNumber(number).eTag(tag).build();
  }

  /** Parts that nobody completes would be paid for. */
  private void abort(String name, String upload) {
    try {
      client.abortMultipartUpload(
          request -> request.bucket(place.getBucket()).key(folder + name).uploadId(upload));
    } catch (SdkException e) {
      // What made the upload fail is told; the bucket's own rules remove the parts some day.
    }
  }

  @Override
  public InputStream read(String name, long offset) {
    return call(
        "failed to get object " + name,
        () ->
            client.getObject(request ->
                request
                    .bucket(place.getBucket())
                    .key(folder + name)
                    .range(offset == 0 ? null : "bytes=" + offset + "-")));
  }

  @Override
  public byte[] read(String name) {
    return call(
        "failed to get object " + name,
        () ->
            client
                .getObjectAsBytes(request -> request.bucket(place.getBucket()).key(folder + name))
                .asByteArray());
  }

  @Override
  public long size(String name) {
    return call(
        "failed to look at object " + name,
        () ->
            client
                .headObject(request -> request.bucket(place.getBucket()).key(folder + name))
                .contentLength());
  }

  @Override
  public boolean exists(String name) {
    return call(
        "failed to look at object " + name,
        () -> {
          try {
            client.headObject(request -> request.bucket(place.getBucket()).key(folder + name));
            return true;
          } catch (S3Exception e) {
            if (e.statusCode() == NOT_FOUND) {
              return false;
            }
            throw e;
          }
        });
  }

  @Override
  public List<String> list(String prefix) {
    ListObjectsV2Request request =
        ListObjectsV2Request.builder().bucket(place.getBucket()).prefix(folder + prefix).build();
    return call(
        "failed to list objects",
        () ->
            client.listObjectsV2Paginator(request).contents().stream()
                .map(S3Object::key)
                .map(key -> key.substring(folder.length()))
                .sorted()
                .toList());
  }

  @Override
  public void close() {
    client.close(); // and with it the credentials
  }
}
