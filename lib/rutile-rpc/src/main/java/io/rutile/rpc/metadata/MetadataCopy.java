package io.rutile.rpc.metadata;

import com.google.protobuf.ByteString;
import io.rutile.proto.accesspb.Policy;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * One store's copy of PD's metadata, from which PD can recover lost data. The same encoding is used
 * in the store's local file, on its status port, and when it is sent to PD: gzip, whose CRC covers
 * the whole content. Immutable.
 *
 * @param safePoints the GC safe points that the store has acted on, by keyspace ID or {@link
 *     #CLUSTER_SCOPE}
 * @param pairs entries of PD's key-value store, which are a few seconds older than the other fields
 */
public record MetadataCopy(
    long clusterId,
    long storeId,
    Observation seen,
    Policy policy,
    Map<Long, Long> safePoints,
    Map<String, ByteString> pairs) {
  /** The path at which a store's status port serves its copy. */
  public static final String PATH = "/pd-metadata";

  public static final long CLUSTER_SCOPE = 0xFFFFFFFFL;

  private static final long MAGIC = 0x52_55_54_50_44_43_30_31L; // RUTPDC01

  /**
   * The latest state of PD that the store has observed.
   *
   * @param leaderId the ID of the last PD leader term that the store heard from, see {@link
   *     LeaderHistory}
   * @param millis the physical part of the last timestamp that the store got from that leader
   * @param boundMillis an upper bound on every timestamp that can have reached the store by now
   * @param silentMillis the time since the store last heard from PD
   * @param highestId the highest store, region or peer ID that the store has seen
   */
  public record Observation(
      long leaderId, long millis, long boundMillis, long silentMillis, long highestId) {}

  public MetadataCopy {
    safePoints = Map.copyOf(safePoints);
    pairs = Map.copyOf(pairs);
  }

  public byte[] toBytes() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(new BufferedOutputStream(new GZIPOutputStream(bytes)))) {
      out.writeLong(MAGIC);
      out.writeLong(clusterId);
      out.writeLong(storeId);
      out.writeLong(seen.leaderId);
      out.writeLong(seen.millis);
      out.writeLong(seen.boundMillis);
      out.writeLong(seen.silentMillis);
      out.writeLong(seen.highestId);
      write(out, policy.toByteString());
      out.writeInt(safePoints.size());
      for (Map.Entry<Long, Long> safePoint : safePoints.entrySet()) {
        out.writeLong(safePoint.getKey());
        out.writeLong(safePoint.getValue());
      }
      out.writeInt(pairs.size());
      for (Map.Entry<String, ByteString> pair : pairs.entrySet()) {
        write(out, ByteString.copyFromUtf8(pair.getKey()));
        write(out, pair.getValue());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /**
   * @throws IOException if the bytes are corrupt or of another format
   */
  public static MetadataCopy parse(byte[] bytes) throws IOException {
    try (var in =
        new DataInputStream(
            new BufferedInputStream(new GZIPInputStream(new ByteArrayInputStream(bytes))))) {
      if (in.readLong() != MAGIC) {
        throw new IOException("unknown format");
      }
      long clusterId = in.readLong();
      long storeId = in.readLong();
      Observation seen =
          new Observation(
              in.readLong(), in.readLong(), in.readLong(), in.readLong(), in.readLong());
      Policy policy = Policy.parseFrom(read(in));
      Map<Long, Long> safePoints = new HashMap<>();
      for (int remaining = in.readInt(); remaining > 0; remaining--) {
        safePoints.put(in.readLong(), in.readLong());
      }
      Map<String, ByteString> pairs = new HashMap<>();
      for (int remaining = in.readInt(); remaining > 0; remaining--) {
        pairs.put(read(in).toStringUtf8(), read(in));
      }
      if (in.read() != -1) { // Reading to the end of the stream also verifies the CRC.
        throw new IOException("unexpected bytes at the end");
      }
      return new MetadataCopy(clusterId, storeId, seen, policy, safePoints, pairs);
    }
  }

  private static void write(DataOutputStream out, ByteString value) throws IOException {
    out.writeInt(value.size());
    value.writeTo(out);
  }

  private static ByteString read(DataInputStream in) throws IOException {
    int size = in.readInt();
    byte[] value = in.readNBytes(Math.max(0, size));
    if (value.length != size) {
      throw new IOException("a value is truncated");
    }
    return ByteString.copyFrom(value);
  }
}
