package io.rutile.client.internal.route;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyspacePrefix;
import io.rutile.base.codec.MemComparable;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * How a client's keys appear in requests and in region bounds. Under API V2 a request key starts
 * with the prefix of its keyspace. Region bounds are memcomparable-encoded request keys, except for
 * raw keys under API V1.
 *
 * @param prefix empty under API V1
 */
public record Keyspace(APIVersion apiVersion, byte[] prefix, boolean encodedBounds) {
  public static final Keyspace RAW_V1 = new Keyspace(APIVersion.V1, Bytes.EMPTY, false);
  public static final Keyspace TXN_V1 = new Keyspace(APIVersion.V1, Bytes.EMPTY, true);

  private static final int PREFIX_BYTES = 4;

  public static Keyspace rawV2(int id) {
    return v2(KeyspacePrefix.raw(id));
  }

  public static Keyspace txnV2(int id) {
    return v2(KeyspacePrefix.txn(id));
  }

  /** Returns a keyspace without a prefix, for tools that pass complete request keys. */
  public static Keyspace wholeCluster(APIVersion storageApiVersion) {
    return storageApiVersion == APIVersion.V2
        ? new Keyspace(storageApiVersion, Bytes.EMPTY, true)
        : TXN_V1;
  }

  private static Keyspace v2(byte[] prefix) {
    return new Keyspace(APIVersion.V2, prefix, true);
  }

  /** Returns the keyspace's ID; empty under API V1. */
  public Optional<Integer> id() {
    return prefix.length == PREFIX_BYTES
        ? Optional.of(ByteBuffer.wrap(prefix).getInt() & 0xFFFFFF)
        : Optional.empty();
  }

  public byte[] toRequestKey(byte[] key) {
    return prefix.length == 0 ? key : Bytes.concat(prefix, key);
  }

  public List<ByteString> toSortedRequestKeys(Collection<byte[]> keys) {
    return keys.stream().sorted(Bytes.ORDER).map(key -> unsafeWrap(toRequestKey(key))).toList();
  }

  /** Converts an upper bound to a request key. An empty bound becomes the end of the keyspace. */
  public byte[] toRequestEndKey(byte[] end) {
    return end.length == 0 && prefix.length > 0 ? Bytes.prefixEnd(prefix) : toRequestKey(end);
  }

  /** Returns the user's key for a request key. */
  public byte[] fromResponse(ByteString key) {
    return key.substring(prefix.length).toByteArray();
  }

  /** Converts a key in a store's error to the user's key, removing any keyspace prefix. */
  public byte[] userKey(ByteString key) {
    return key.startsWith(unsafeWrap(prefix)) ? fromResponse(key) : key.toByteArray();
  }

  /** Returns {@link #userKey}, quoted for an error message. */
  public String describe(ByteString key) {
    return '"' + Escaped.of(userKey(key)) + '"';
  }

  /** Encodes a request key like a region bound, for lookups in PD. */
  public byte[] toRegionKey(byte[] requestKey) {
    return encodedBounds ? MemComparable.encode(requestKey) : requestKey;
  }

  /**
   * Returns the first request key at or after a region bound, which need not be validly encoded.
   */
  byte[] boundToRequestKey(ByteString bound) {
    return encodedBounds ? MemComparable.ceiling(bound.toByteArray()) : bound.toByteArray();
  }
}
