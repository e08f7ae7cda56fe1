package io.rutile.pd.core;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.text.Causes;
import io.rutile.proto.metapb.Region;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link RegionStorage} in one append-only file. A record holds a length, a CRC32C, the region ID
 * and the metadata, which is empty for a deletion. When more than half of the file is obsolete, it
 * is rewritten and atomically replaced. A torn or corrupt tail is truncated, and heartbeats restore
 * the regions in it.
 */
public final class RegionFile implements RegionStorage {
  private static final Logger LOG = LoggerFactory.getLogger(RegionFile.class);

  /** Length, checksum and region id. */
  private static final int HEADER_BYTES = Integer.BYTES + Integer.BYTES + Long.BYTES;

  private static final int MAX_RECORD_BYTES = 16 << 20;
  private static final int BUFFER_BYTES = 256 << 10;

  /** Below this size rewriting is not worth it. */
  private static final long MIN_REWRITE_BYTES = 4 << 20;

  private final Path file;
  private final Map<Long, Region> live = new HashMap<>();
  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
  private FileChannel channel;
  private long fileBytes;
  private long liveBytes;

  /**
   * Opens or creates the file.
   *
   * @throws UncheckedIOException when it cannot be read or written
   */
  public RegionFile(Path file) {
    this.file = file;
    try {
      Files.createDirectories(file.toAbsolutePath().getParent());
      channel = open(file);
      recover();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot access region metadata file " + file + ": " + Causes.describe(e, file), e);
    }
  }

  private static FileChannel open(Path path) throws IOException {
    return FileChannel.open(
        path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  private void recover() throws IOException {
    byte[] content = Files.readAllBytes(file);
    ByteBuffer in = ByteBuffer.wrap(content);
    int validBytes = 0;
    try {
      while (in.remaining() >= HEADER_BYTES) {
        readRecord(in);
        validBytes = in.position();
      }
    } catch (CorruptionException e) {
      LOG.atWarn()
          .addKeyValue("path", file)
          .addKeyValue("offset", validBytes)
          .addKeyValue("error", e.getMessage())
          .log("region metadata file is corrupt; truncating it, heartbeats will restore the rest");
    }
    channel.truncate(validBytes);
    channel.position(validBytes);
    fileBytes = validBytes;
  }

  private void readRecord(ByteBuffer in) {
    int length = in.getInt();
    int checksum = in.getInt();
    long id = in.getLong();
    if (length < 0 || length > MAX_RECORD_BYTES || length > in.remaining()) {
      throw new CorruptionException("PD:region:ErrRegionFile", "invalid record length " + length);
    }
    byte[] body = new byte[length];
    in.get(body);
    if (checksum(id, body) != checksum) {
      throw new CorruptionException("PD:region:ErrRegionFile", "checksum mismatch");
    }
    try {
      updateLiveRegions(id, body.length == 0 ? null : Region.parseFrom(body), length);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException("PD:region:ErrRegionFile", "invalid region record", e);
    }
  }

  private void updateLiveRegions(long id, @Nullable Region region, int bodyBytes) {
    Region old = region == null ? live.remove(id) : live.put(id, region);
    if (old != null) {
      liveBytes -= HEADER_BYTES + old.getSerializedSize();
    }
    if (region != null) {
      liveBytes += HEADER_BYTES + bodyBytes;
    }
  }

  private static int checksum(long id, byte[] body) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(id).flip());
    crc.update(body);
    return (int) crc.getValue();
  }

  @Override
  public RegionImage load() {
    return RegionImage.ofInherited(
        live.values().stream().map(meta -> RegionInfo.inherited(meta, null)));
  }

  @Override
  public void save(Region region) {
    byte[] body = region.toByteArray();
    append(region.getId(), body);
    updateLiveRegions(region.getId(), region, body.length);
  }

  @Override
  public void delete(long regionId) {
    append(regionId, new byte[0]);
    updateLiveRegions(regionId, null, 0);
  }

  private void append(long id, byte[] body) {
    int total = HEADER_BYTES + body.length;
    if (total > buffer.remaining()) {
      writeBuffer();
    }
    if (total > buffer.capacity()) {
      write(encodeRecord(ByteBuffer.allocate(total), id, body).flip());
    } else {
      encodeRecord(buffer, id, body);
    }
    fileBytes += total;
  }

  private static ByteBuffer encodeRecord(ByteBuffer out, long id, byte[] body) {
    return out.putInt(body.length).putInt(checksum(id, body)).putLong(id).put(body);
  }

  @Override
  public void flush() {
    writeBuffer();
    if (fileBytes > MIN_REWRITE_BYTES && fileBytes > 2 * liveBytes) {
      rewrite();
    }
  }

  private void writeBuffer() {
    try {
      write(buffer.flip());
    } finally {
      buffer.clear();
    }
  }

  private void write(ByteBuffer bytes) {
    try {
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot access region metadata file " + file + ": " + Causes.describe(e, file), e);
    }
  }

  private void rewrite() {
    Path temp = file.resolveSibling(file.getFileName() + ".new");
    try {
      Files.deleteIfExists(temp);
      channel.close();
      channel = open(temp);
      fileBytes = 0;
      for (Region region : live.values()) {
        append(region.getId(), region.toByteArray());
      }
      writeBuffer();
      channel.force(false);
      Files.move(temp, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot rewrite region metadata file " + temp + ": " + Causes.describe(e, temp), e);
    }
  }

  @Override
  public void close() {
    try {
      flush();
      channel.close();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot access region metadata file " + file + ": " + Causes.describe(e, file), e);
    }
  }
}
