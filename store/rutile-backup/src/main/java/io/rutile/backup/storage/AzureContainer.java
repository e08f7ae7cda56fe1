package io.rutile.backup.storage;

import com.azure.core.http.HttpClient;
import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.models.AccessTier;
import com.azure.storage.blob.models.BlobErrorCode;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobListDetails;
import com.azure.storage.blob.models.BlobRange;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.blob.models.ListBlobsOptions;
import com.azure.storage.blob.options.BlobInputStreamOptions;
import com.azure.storage.blob.options.BlockBlobCommitBlockListOptions;
import com.azure.storage.blob.options.BlockBlobSimpleUploadOptions;
import com.azure.storage.blob.options.BlockBlobStageBlockOptions;
import com.azure.storage.blob.specialized.BlockBlobClient;
import io.rutile.base.clock.Randoms;
import io.rutile.proto.backup.AzureBlobStorage;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A container of Azure Blob Storage. An upload or a download holds one block in memory. A larger
 * object is staged block by block and appears when its block list is committed; Azure discards the
 * blocks of an interrupted upload after a week. The server checks the MD5 of every block.
 */
final class AzureContainer implements ObjectStorage {
  private static final int BLOCK_BYTES = 4 << 20;
  private static final int MAX_BLOCKS = 50_000;

  /** All block IDs of a blob must be equally long. This is the length of a UUID, which BR uses. */
  private static final int BLOCK_ID_BYTES = 36;

  private final String folder;
  private final @Nullable AccessTier tier;
  private final AzureConnection connection;

  AzureContainer(AzureBlobStorage azure, Retries retries) {
    this(azure, System.getenv(), AzureConnection.SharedHttp.CLIENT, retries);
  }

  AzureContainer(
      AzureBlobStorage azure, Map<String, String> environment, HttpClient http, Retries retries) {
    if (azure.getBucket().isEmpty()) {
      throw StorageException.unsupported("the request names no Azure container");
    }
    this.folder = StorageUrl.folder(azure.getPrefix());
    this.tier = tier(azure.getStorageClass());
    this.connection = new AzureConnection(azure, environment, http, retries);
  }

  /** Parses an access tier. Returns null for the account's default. */
  private static @Nullable AccessTier tier(String name) {
    if (name.isEmpty()) {
      return null;
    }
    return AccessTier.values().stream()
        .filter(tier -> tier.toString().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() -> StorageUrl.invalid("access-tier must be Hot, Cool, Cold or Archive"));
  }

  private BlockBlobClient blob(BlobContainerClient container, String name) {
    return container.getBlobClient(folder + name).getBlockBlobClient();
  }

  @Override
  public void write(String name, Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      put(name, in, Files.size(file));
    } catch (IOException e) {
      throw StorageException.failed("failed to read " + file, e);
    }
  }

  @Override
  public void write(String name, byte[] content) {
    try {
      put(name, new ByteArrayInputStream(content), content.length);
    } catch (IOException e) {
      throw new IllegalStateException("failed to read an array", e);
    }
  }

  private void put(String name, InputStream content, long size) throws IOException {
    String errorPrefix = "failed to put object " + name;
    if (size <= BLOCK_BYTES) {
      byte[] bytes = readBlock(content, size);
      BlockBlobSimpleUploadOptions upload =
          new BlockBlobSimpleUploadOptions(BinaryData.fromBytes(bytes))
              .setContentMd5(md5(bytes))
              .setTier(tier);
      connection.call(
          errorPrefix,
          container -> blob(container, name).uploadWithResponse(upload, null, Context.NONE));
      return;
    }
    long blockBytes = Math.max(BLOCK_BYTES, Math.ceilDiv(size, MAX_BLOCKS));
    List<String> blocks = new ArrayList<>();
    for (long offset = 0; offset < size; offset += blockBytes) {
      blocks.add(stage(name, readBlock(content, Math.min(blockBytes, size - offset))));
    }
    BlockBlobCommitBlockListOptions commit =
        new BlockBlobCommitBlockListOptions(blocks).setTier(tier);
    connection.call(
        errorPrefix,
        container -> blob(container, name).commitBlockListWithResponse(commit, null, Context.NONE));
  }

  /** Returns the block's ID, which is random so that concurrent uploads cannot mix blocks. */
  private String stage(String name, byte[] bytes) {
    byte[] random = new byte[BLOCK_ID_BYTES];
    Randoms.secure().nextBytes(random);
    String id = Base64.getEncoder().encodeToString(random);
    BlockBlobStageBlockOptions block =
        new BlockBlobStageBlockOptions(id, BinaryData.fromBytes(bytes)).setContentMd5(md5(bytes));
    connection.call(
        "failed to put a block of object " + name,
        container -> blob(container, name).stageBlockWithResponse(block, null, Context.NONE));
    return id;
  }

  private static byte[] readBlock(InputStream content, long length) throws IOException {
    byte[] bytes = new byte[Math.toIntExact(length)];
    if (content.readNBytes(bytes, 0, bytes.length) < length) {
      throw new EOFException("the file shrank during its upload");
    }
    return bytes;
  }

  private static byte[] md5(byte[] bytes) {
    try {
      return MessageDigest.getInstance("MD5").digest(bytes);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("the JDK does not provide MD5", e);
    }
  }

  @Override
  public InputStream read(String name, long offset) {
    return stream(name, new BlobRange(offset));
  }

  @Override
  public InputStream read(String name, long offset, long length) {
    return length == 0
        ? InputStream.nullInputStream()
        : stream(name, new BlobRange(offset, length));
  }

  @Override
  public byte[] read(String name) {
    return connection.call(
        "failed to get object " + name,
        container -> {
          try (InputStream in = open(container, name, new BlobRange(0))) {
            return in.readAllBytes();
          }
        });
  }

  /** Opens a blob. The stream fails if the blob is replaced between the reads of two blocks. */
  private InputStream open(BlobContainerClient container, String name, BlobRange range) {
    return blob(container, name)
        .openInputStream(new BlobInputStreamOptions().setRange(range).setBlockSize(BLOCK_BYTES));
  }

  /** Opens a stream. Reading it sends further requests, whose failures are also translated. */
  private InputStream stream(String name, BlobRange range) {
    String errorPrefix = "failed to get object " + name;
    return new FilterInputStream(
        connection.call(errorPrefix, container -> open(container, name, range))) {
      @Override
      public int read() throws IOException {
        byte[] singleByte = new byte[1];
        return read(singleByte, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(singleByte[0]);
      }

      @Override
      public int read(byte[] buffer, int offset, int length) throws IOException {
        try {
          return length == 0
              ? 0
              : connection.call(errorPrefix, _ -> in.read(buffer, offset, length));
        } catch (StorageException e) {
          throw new IOException(e.description(), e);
        }
      }
    };
  }

  @Override
  public long size(String name) {
    return connection.call(
        "failed to head object " + name,
        container -> blob(container, name).getProperties().getBlobSize());
  }

  @Override
  public boolean exists(String name) {
    return connection.call(
        "failed to head object " + name,
        container -> ifPresent(() -> blob(container, name).getProperties()));
  }

  @Override
  public void delete(String name) {
    boolean unused =
        connection.call(
            "failed to delete object " + name,
            container -> ifPresent(() -> blob(container, name).delete()));
  }

  /**
   * Runs the request and returns whether the blob existed. A missing container is an error rather
   * than an empty storage.
   */
  private static boolean ifPresent(Runnable request) {
    try {
      request.run();
      return true;
    } catch (BlobStorageException e) {
      if (BlobErrorCode.BLOB_NOT_FOUND.equals(e.getErrorCode())) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public List<String> list(String prefix) {
    ListBlobsOptions options =
        new ListBlobsOptions()
            .setPrefix(folder + prefix)
            .setDetails(new BlobListDetails().setRetrieveMetadata(true));
    return connection.call(
        "failed to list objects",
        container ->
            container.listBlobs(options, null).stream()
                .filter(item -> !isDirectory(item))
                .map(item -> item.getName().substring(folder.length()))
                .sorted()
                .toList());
  }

  /** An account with a hierarchical namespace lists its directories as empty blobs. */
  private static boolean isDirectory(BlobItem item) {
    return item.getMetadata() != null && "true".equals(item.getMetadata().get("hdi_isfolder"));
  }

  @Override
  public void close() {}
}
