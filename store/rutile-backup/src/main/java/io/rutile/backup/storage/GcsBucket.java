package io.rutile.backup.storage;

import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_PARTIAL;

import com.google.api.client.http.AbstractInputStreamContent;
import com.google.api.client.http.ByteArrayContent;
import com.google.api.client.http.FileContent;
import com.google.api.client.http.HttpResponse;
import com.google.api.client.http.HttpResponseException;
import com.google.api.services.storage.Storage;
import com.google.api.services.storage.model.Objects;
import com.google.api.services.storage.model.StorageObject;
import io.rutile.proto.backup.GCS;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * A bucket of Google Cloud Storage. An object of any size is uploaded in one request that streams
 * from its file, so an interrupted upload leaves nothing behind. The request carries the CRC32C of
 * the content, and the write succeeds only if the server reports the same one.
 */
final class GcsBucket implements ObjectStorage {
  private static final String BINARY = "application/octet-stream";

  private final GCS gcs;
  private final String folder;
  private final GcsConnection connection;
  private final Duration stallTimeout;

  GcsBucket(GCS gcs, Retries retries) {
    if (gcs.getBucket().isEmpty()) {
      throw StorageException.unsupported("the request names no GCS bucket");
    }
    this.gcs = gcs;
    this.folder = StorageUrl.folder(gcs.getPrefix());
    this.connection = new GcsConnection(gcs, retries);
    this.stallTimeout = retries.stallTimeout();
  }

  @Override
  public void write(String name, Path file) {
    put(name, new FileContent(BINARY, file.toFile()));
  }

  @Override
  public void write(String name, byte[] content) {
    put(name, new ByteArrayContent(BINARY, content));
  }

  private void put(String name, AbstractInputStreamContent content) {
    String checksum = crc32c(name, content);
    StorageObject object =
        new StorageObject()
            .setName(folder + name)
            .setCrc32c(checksum)
            .setStorageClass(emptyToNull(gcs.getStorageClass()));
    connection.call(
        "failed to put object " + name,
        objects -> {
          StorageObject stored = insert(objects, object, content);
          if (stored == null || !checksum.equals(stored.getCrc32c())) {
            throw new IOException("the server did not confirm the CRC32C of the content");
          }
          return stored;
        });
  }

  private @Nullable StorageObject insert(
      Storage.Objects objects, StorageObject object, AbstractInputStreamContent content)
      throws IOException {
    UploadWatchdog watchdog = new UploadWatchdog(stallTimeout);
    // Not an InputStreamContent: the library reads the content twice, first to measure the request.
    AbstractInputStreamContent watched =
        new AbstractInputStreamContent(BINARY) {
          @Override
          public InputStream getInputStream() throws IOException {
            return watchdog.watch(content.getInputStream());
          }

          @Override
          public long getLength() throws IOException {
            return content.getLength();
          }

          @Override
          public boolean retrySupported() {
            return true;
          }
        };
    Storage.Objects.Insert insert = objects.insert(gcs.getBucket(), object, watched);
    insert.setPredefinedAcl(emptyToNull(gcs.getPredefinedAcl())).setDisableGZipContent(true);
    insert.getMediaHttpUploader().setDirectUploadEnabled(true);
    return watchdog.run(insert::execute);
  }

  private static @Nullable String emptyToNull(String value) {
    return value.isEmpty() ? null : value;
  }

  private static String crc32c(String name, AbstractInputStreamContent content) {
    try (CheckedInputStream in = new CheckedInputStream(content.getInputStream(), new CRC32C())) {
      in.transferTo(OutputStream.nullOutputStream());
      int checksum = (int) in.getChecksum().getValue();
      return Base64.getEncoder()
          .encodeToString(ByteBuffer.allocate(Integer.BYTES).putInt(checksum).array());
    } catch (IOException e) {
      throw StorageException.failed("failed to put object " + name + ": " + e.getMessage(), e);
    }
  }

  @Override
  public InputStream read(String name, long offset) {
    String range = offset == 0 ? null : "bytes=" + offset + "-";
    return connection.call("failed to get object " + name, objects -> get(objects, name, range));
  }

  @Override
  public InputStream read(String name, long offset, long length) {
    if (length == 0) {
      return InputStream.nullInputStream();
    }
    String range = "bytes=" + offset + "-" + (offset + length - 1);
    return connection.call("failed to get object " + name, objects -> get(objects, name, range));
  }

  @Override
  public byte[] read(String name) {
    return connection.call(
        "failed to get object " + name,
        objects -> {
          try (InputStream in = get(objects, name, null)) {
            return in.readAllBytes();
          }
        });
  }

  private InputStream get(Storage.Objects objects, String name, @Nullable String range)
      throws IOException {
    Storage.Objects.Get get = objects.get(gcs.getBucket(), folder + name);
    get.getRequestHeaders().setRange(range);
    HttpResponse response = get.executeMedia();
    if (range != null && response.getStatusCode() != HTTP_PARTIAL) {
      response.disconnect();
      throw new IllegalStateException("the server ignored the range " + range);
    }
    return new FilterInputStream(response.getContent()) {
      /** Closing the content itself would download the rest of it. */
      @Override
      public void close() throws IOException {
        response.ignore();
      }
    };
  }

  @Override
  public long size(String name) {
    return connection.call(
        "failed to head object " + name,
        objects -> objects.get(gcs.getBucket(), folder + name).execute().getSize().longValue());
  }

  @Override
  public boolean exists(String name) {
    return ifPresent(
        "failed to head object " + name,
        objects -> objects.get(gcs.getBucket(), folder + name).execute());
  }

  @Override
  public void delete(String name) {
    boolean unused =
        ifPresent(
            "failed to delete object " + name,
            objects -> objects.delete(gcs.getBucket(), folder + name).execute());
  }

  /** Sends a request about an object, and returns whether the object existed. */
  private boolean ifPresent(String errorPrefix, GcsConnection.Request<?> request) {
    return connection.call(
        errorPrefix,
        objects -> {
          try {
            request.send(objects);
            return true;
          } catch (HttpResponseException e) {
            if (e.getStatusCode() == HTTP_NOT_FOUND) {
              return false;
            }
            throw e;
          }
        });
  }

  @Override
  public List<String> list(String prefix) {
    List<String> names = new ArrayList<>();
    String token = null;
    do {
      Objects page = page(prefix, token);
      if (page.getItems() != null) { // Any page may be empty, not only the last.
        page.getItems().forEach(item -> names.add(item.getName().substring(folder.length())));
      }
      token = page.getNextPageToken();
    } while (token != null && !token.isEmpty());
    return names.stream().sorted().toList();
  }

  private Objects page(String prefix, @Nullable String token) {
    return connection.call(
        "failed to list objects",
        objects ->
            objects
                .list(gcs.getBucket())
                .setPrefix(folder + prefix)
                .setPageToken(token)
                .setFields("items(name),nextPageToken")
                .execute());
  }

  @Override
  public void close() {}
}
