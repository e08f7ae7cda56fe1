package io.rutile.txn.raw;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.Modify;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Gives a fuzz target access to the storage formats of RawKV values. */
public final class RawFormatProbe {
  private static final byte[] KEY = {'r', 'k'};
  private static final long TIMESTAMP = 7;

  /**
   * As an expiry time, this means that the value never expires. As the current time, it means that
   * nothing has expired yet.
   */
  private static final long NEVER = 0;

  private RawFormatProbe() {}

  public static List<byte[]> examples() {
    byte[] value = {1, 2, 3};
    return List.of(
        encode(RawFormatV1.INSTANCE, value, NEVER),
        encode(RawFormatV1Ttl.INSTANCE, value, 1_700_000_000),
        encode(RawFormatV1Ttl.INSTANCE, value, NEVER),
        encode(RawFormatV2.INSTANCE, value, 1_700_000_000),
        encode(RawFormatV2.INSTANCE, value, NEVER),
        valueOf(RawFormatV2.INSTANCE.delete(Cf.DEFAULT, KEY, TIMESTAMP)));
  }

  /**
   * @throws AssertionError if a value does not round-trip
   */
  public static void check(byte[] stored) {
    for (APIVersion version : List.of(APIVersion.V1, APIVersion.V1TTL, APIVersion.V2)) {
      try {
        check(RawFormat.of(version), stored);
      } catch (CorruptionException e) {
        assertThat(version).isNotEqualTo(APIVersion.V1);
      }
    }
  }

  private static void check(RawFormat format, byte[] stored) {
    @Nullable RawValue read = format.visibleValue(stored, NEVER);
    if (read == null) {
      assertThat(format.isVersioned()).as("only the versioned format has tombstones").isTrue();
      return;
    }
    byte[] written = encode(format, read.value(), read.expireSeconds());
    RawValue reread = Objects.requireNonNull(format.visibleValue(written, NEVER));
    assertThat(reread.value()).isEqualTo(read.value());
    assertThat(reread.expireSeconds()).isEqualTo(read.expireSeconds());
    if (!format.isVersioned() || read.expireSeconds() != NEVER) {
      assertThat(written).isEqualTo(stored);
    }
    if (read.expireSeconds() != NEVER) {
      assertThat(format.visibleValue(stored, read.expireSeconds() - 1)).isNotNull();
      assertThat(format.visibleValue(stored, read.expireSeconds())).isNull();
    }
  }

  private static byte[] encode(RawFormat format, byte[] value, long expireSeconds) {
    return valueOf(format.put(Cf.DEFAULT, KEY, value, expireSeconds, TIMESTAMP));
  }

  private static byte[] valueOf(Modify modify) {
    return ((Modify.Put) modify).value();
  }
}
