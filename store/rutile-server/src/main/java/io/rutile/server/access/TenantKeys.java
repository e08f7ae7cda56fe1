package io.rutile.server.access;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.log.Redaction;
import io.rutile.rpc.access.AccessDeniedException;
import io.rutile.rpc.access.Caller;
import io.rutile.rpc.access.KeySet;
import java.util.Arrays;
import java.util.List;

/**
 * The keys on which a tenant may perform one kind of operation. Each {@code require} throws {@link
 * AccessDeniedException} for other keys.
 *
 * @param operation names the operation in error messages
 */
public record TenantKeys(Caller tenant, KeySet allowed, String operation) {
  private static final int MAX_LOGGED_KEY_BYTES = 64;

  public static TenantKeys readable(Caller tenant) {
    return new TenantKeys(tenant, tenant.privileges().readable(), "read");
  }

  public static TenantKeys writable(Caller tenant) {
    return new TenantKeys(tenant, tenant.privileges().writable(), "write");
  }

  static TenantKeys related(Caller tenant) {
    return new TenantKeys(tenant, tenant.privileges().related(), "check the transaction on");
  }

  /** Rejects any CF but default, as the others hold MVCC records that a raw request could forge. */
  public TenantKeys inColumnFamily(String name) {
    if (!name.isEmpty() && !name.equals("default")) {
      throw tenant.deny("use a column family other than default");
    }
    return this;
  }

  boolean contains(ByteString key) {
    return allowed.contains(key.toByteArray());
  }

  public void require(byte[] key) {
    if (!allowed.contains(key)) {
      throw tenant.deny(operation + " key " + formatKey(key));
    }
  }

  void require(ByteString key) {
    require(key.toByteArray());
  }

  void require(List<ByteString> keys) {
    keys.forEach(this::require);
  }

  void require(ByteString start, ByteString end) {
    require(new KeyRange(start.toByteArray(), end.toByteArray()));
  }

  void require(KeyRange range) {
    if (!allowed.contains(range)) {
      throw deny(range, "");
    }
  }

  AccessDeniedException deny(KeyRange range, String advice) {
    String start = range.start().length == 0 ? "-inf" : formatKey(range.start());
    String end = range.end().length == 0 ? "+inf" : formatKey(range.end());
    return tenant.deny(operation + " the range [" + start + ", " + end + ")" + advice);
  }

  /** Formats a key for an error. Truncates it, as errors are logged and sent in a gRPC trailer. */
  private static String formatKey(byte[] key) {
    return key.length <= MAX_LOGGED_KEY_BYTES
        ? Redaction.key(key)
        : Redaction.key(Arrays.copyOf(key, MAX_LOGGED_KEY_BYTES)) + "...";
  }
}
