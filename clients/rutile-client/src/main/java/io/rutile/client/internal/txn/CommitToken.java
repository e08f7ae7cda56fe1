package io.rutile.client.internal.txn;

import com.google.protobuf.ByteString;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.route.Router;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a commit, so that its outcome can be determined later. Applications store its text, so
 * every later release must read this format: unpadded base64url of a version byte, the components
 * in order, and a CRC-32C of the preceding bytes.
 *
 * <p>If a token were truncated, or used with another cluster or keyspace, its transaction would
 * appear never to have committed. Such tokens are therefore rejected.
 *
 * @param keyspaceId {@link #NO_KEYSPACE} under API V1
 * @param primary a request key
 */
record CommitToken(long clusterId, int keyspaceId, long startTs, ByteString primary) {
  static final int NO_KEYSPACE = -1;

  private static final byte VERSION = 1;
  private static final int FIXED_BYTES = 1 + 2 * Long.BYTES + 2 * Integer.BYTES;

  static CommitToken of(Router router, long startTs, ByteString primary) {
    int keyspaceId = router.keyspace().id().orElse(NO_KEYSPACE);
    return new CommitToken(router.cluster().pd().clusterId(), keyspaceId, startTs, primary);
  }

  /**
   * @throws IllegalArgumentException if the text is not a token
   */
  static CommitToken parse(String text) {
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw malformed();
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    if (bytes.length < FIXED_BYTES || in.getInt(bytes.length - Integer.BYTES) != checksum(bytes)) {
      throw malformed();
    }
    if (in.get() != VERSION) {
      throw new IllegalArgumentException("the commit token is from a newer client");
    }
    return new CommitToken(
        in.getLong(),
        in.getInt(),
        in.getLong(),
        ByteString.copyFrom(in, bytes.length - FIXED_BYTES));
  }

  private static IllegalArgumentException malformed() {
    return new IllegalArgumentException(
        "invalid commit token: pass the text of UndeterminedException.token() unchanged");
  }

  private String encode() {
    ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + primary.size());
    out.put(VERSION).putLong(clusterId).putInt(keyspaceId).putLong(startTs);
    primary.copyTo(out);
    out.putInt(checksum(out.array()));
    return Base64.getUrlEncoder().withoutPadding().encodeToString(out.array());
  }

  /** Returns the CRC-32C of all but the last four bytes. */
  private static int checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, bytes.length - Integer.BYTES);
    return (int) crc.getValue();
  }

  /**
   * @throws IllegalArgumentException if the router serves another cluster or keyspace
   */
  void requireIssuedFor(Router router) {
    CommitToken local = of(router, startTs, primary);
    if (!equals(local)) {
      throw new IllegalArgumentException(
          "the commit token is from " + origin() + ", but this client uses " + local.origin());
    }
  }

  RequestException undetermined(Throwable cause) {
    return undetermined(
        "transaction " + startTs + " may or may not have committed: " + cause.getMessage(), cause);
  }

  RequestException undetermined(String message, @Nullable Throwable cause) {
    return new RequestException(Kind.UNDETERMINED, message, cause).withToken(encode());
  }

  private String origin() {
    return "cluster "
        + Long.toUnsignedString(clusterId)
        + (keyspaceId == NO_KEYSPACE ? " without a keyspace" : " with keyspace ID " + keyspaceId);
  }
}
