package io.rutile.backup.storage;

import static java.net.HttpURLConnection.HTTP_FORBIDDEN;

import io.rutile.proto.backup.S3;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/**
 * A bucket of S3 or of an S3-compatible service. Files larger than the part size use a multipart
 * upload. Uploads stream from the file, so their memory does not depend on the part size.
 */
final class S3Bucket implements ObjectStorage {
  private static final int MAX_PARTS = 10_000;

  /** A body up to this size fits into the socket's buffers, whether or not the server reads it. */
  private static final int SMALL_BODY_BYTES = 16 << 10;

  private final S3 s3;
  private final String folder;
  private final long partBytes;
  private final S3Connection connection;
  private volatile boolean probed;

  /**
   * @param partBytes the multipart part size; increased if a file would have too many parts
   * @param connection the connection, which {@link #close} closes
   */
  S3Bucket(S3 s3, long partBytes, S3Connection connection) {
    this.s3 = s3;
    this.partBytes = partBytes;
    this.folder = StorageUrl.folder(s3.getPrefix());
    this.connection = connection;
  }

  @Override
  public void write(String name, Path file) {
    try (FileChannel channel = FileChannel.open(file)) {
      if (channel.size() <= partBytes) {
        put(name, slice(channel, 0, channel.size()), channel.size());
      } else {
        putParts(name, channel);
      }
    } catch (IOException | UncheckedIOException e) {
      throw StorageException.failed("failed to read " + file, e);
    }
  }

  @Override
  public void write(String name, byte[] content) {
    put(name, () -> new ByteArrayInputStream(content), content.length);
  }

  /**
   * Returns a re-readable slice of a file. The SDK reads a body again to sign it and for each
   * retry, one stream at a time.
   */
  private static ContentStreamProvider slice(FileChannel file, long offset, long length) {
    return () -> {
      try {
        return new LimitedInputStream(Channels.newInputStream(file.position(offset)), length) {
          @Override
          public void close() {} // The caller closes the file.
        };
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }

  private static RequestBody body(ContentStreamProvider content, long length) {
    return RequestBody.fromContentProvider(content, length, "application/octet-stream");
  }

  private void put(String name, ContentStreamProvider content, long length) {
    if (length > SMALL_BODY_BYTES && !probed) {
      probe(name);
    }
    PutObjectRequest request =
        PutObjectRequest.builder()
            .bucket(s3.getBucket())
            .key(folder + name)
            .storageClass(emptyToNull(s3.getStorageClass()))
            .serverSideEncryption(emptyToNull(s3.getSse()))
            .ssekmsKeyId(emptyToNull(s3.getSseKmsKeyId()))
            .acl(emptyToNull(s3.getAcl()))
            .contentMD5(md5(content))
            .build();
    connection.call(
        "failed to put object " + name, client -> client.putObject(request, body(content, length)));
  }

  /**
   * Sends a request without a body before the first large upload. S3 may reject an upload by
   * closing the connection, which hides the reason, so this discovers the bucket's region or an
   * expired token beforehand.
   */
  private void probe(String name) {
    connection.call(
        "failed to put object " + name,
        client -> {
          try {
            client.listObjectsV2(
                list -> list.bucket(s3.getBucket()).prefix(folder + name).maxKeys(1));
          } catch (AwsServiceException e) {
            if (e.statusCode() != HTTP_FORBIDDEN) { // A writer may lack the permission to list.
              throw e;
            }
          }
          return true;
        });
    probed = true;
  }

  private static @Nullable String emptyToNull(String value) {
    return value.isEmpty() ? null : value;
  }

  /**
   * Computes the Content-MD5 header, which buckets with Object Lock require. Only directory buckets
   * do not support it.
   */
  private @Nullable String md5(ContentStreamProvider content) {
    if (s3.getBucket().endsWith("--x-s3")) {
      return null;
    }
    try (DigestInputStream in =
        new DigestInputStream(content.newStream(), MessageDigest.getInstance("MD5"))) {
      in.transferTo(OutputStream.nullOutputStream());
      return Base64.getEncoder().encodeToString(in.getMessageDigest().digest());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("the JDK does not provide MD5", e);
    }
  }

  private void putParts(String name, FileChannel file) throws IOException {
    String errorPrefix = "failed to put object " + name;
    CreateMultipartUploadRequest create =
        CreateMultipartUploadRequest.builder()
            .bucket(s3.getBucket())
            .key(folder + name)
            .storageClass(emptyToNull(s3.getStorageClass()))
            .serverSideEncryption(emptyToNull(s3.getSse()))
            .ssekmsKeyId(emptyToNull(s3.getSseKmsKeyId()))
            .acl(emptyToNull(s3.getAcl()))
            .build();
    String uploadId =
        connection.call(errorPrefix, client -> client.createMultipartUpload(create)).uploadId();
    try {
      long size = file.size();
      long actualPartBytes = Math.max(partBytes, size / MAX_PARTS + 1);
      List<CompletedPart> parts = new ArrayList<>();
      for (long offset = 0; offset < size; offset += actualPartBytes) {
        long length = Math.min(actualPartBytes, size - offset);
        parts.add(putPart(name, uploadId, parts.size() + 1, slice(file, offset, length), length));
      }
      CompleteMultipartUploadRequest complete =
          CompleteMultipartUploadRequest.builder()
              .bucket(s3.getBucket())
              .key(folder + name)
              .uploadId(uploadId)
              .multipartUpload(all -> all.parts(parts))
              .build();
      connection.call(errorPrefix, client -> client.completeMultipartUpload(complete));
    } catch (IOException | RuntimeException e) {
      abort(name, uploadId, e);
      throw e;
    }
  }

  private CompletedPart putPart(
      String name, String uploadId, int number, ContentStreamProvider content, long length) {
    UploadPartRequest request =
        UploadPartRequest.builder()
            .bucket(s3.getBucket())
            .key(folder + name)
            .uploadId(uploadId)
            .partNumber(number)
            .contentMD5(md5(content))
            .build();
    String tag =
        connection.call(
            "failed to put part " + number + " of object " + name,
            client -> client.uploadPart(request, body(content, length)).eTag());
    return CompletedPart.builder().partNumber(number).eTag(tag).build();
  }

  /** Aborts a multipart upload, because its parts are billed until they are removed. */
  private void abort(String name, String uploadId, Exception reason) {
    try {
      connection.call(
          "failed to abort the upload of object " + name,
          client ->
              client.abortMultipartUpload(
                  request -> request.bucket(s3.getBucket()).key(folder + name).uploadId(uploadId)));
    } catch (StorageException e) {
      reason.addSuppressed(e);
    }
  }

  @Override
  public InputStream read(String name, long offset) {
    return get(name, offset == 0 ? null : "bytes=" + offset + "-");
  }

  @Override
  public InputStream read(String name, long offset, long length) {
    return length == 0
        ? InputStream.nullInputStream()
        : new LimitedInputStream(
            get(name, "bytes=" + offset + "-" + (offset + length - 1)), length);
  }

  private InputStream get(String name, @Nullable String range) {
    GetObjectRequest request =
        GetObjectRequest.builder().bucket(s3.getBucket()).key(folder + name).range(range).build();
    return connection.call("failed to get object " + name, client -> client.getObject(request));
  }

  @Override
  public byte[] read(String name) {
    GetObjectRequest request =
        GetObjectRequest.builder().bucket(s3.getBucket()).key(folder + name).build();
    return connection.call(
        "failed to get object " + name,
        client -> client.getObjectAsBytes(request).asByteArrayUnsafe());
  }

  @Override
  public long size(String name) {
    HeadObjectRequest request =
        HeadObjectRequest.builder().bucket(s3.getBucket()).key(folder + name).build();
    return connection
        .call("failed to head object " + name, client -> client.headObject(request))
        .contentLength();
  }

  @Override
  public boolean exists(String name) {
    HeadObjectRequest request =
        HeadObjectRequest.builder().bucket(s3.getBucket()).key(folder + name).build();
    try {
      connection.call("failed to head object " + name, client -> client.headObject(request));
      return true;
    } catch (StorageException e) {
      if (e.isNotFound()) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public List<String> list(String prefix) {
    ListObjectsV2Request request =
        ListObjectsV2Request.builder().bucket(s3.getBucket()).prefix(folder + prefix).build();
    return connection.call(
        "failed to list objects",
        client ->
            client.listObjectsV2Paginator(request).contents().stream()
                .map(S3Object::key)
                .map(key -> key.substring(folder.length()))
                .sorted()
                .toList());
  }

  @Override
  public void delete(String name) {
    connection.call(
        "failed to delete object " + name,
        client ->
            client.deleteObject(request -> request.bucket(s3.getBucket()).key(folder + name)));
  }

  @Override
  public void close() {
    connection.close();
  }
}
