package io.rutile.engine.crypt;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Randoms;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;

/**
 * A fake KMS in which every key exists. A ciphertext is the key ID plus the plaintext. Not
 * thread-safe.
 */
public final class FakeKms implements Kms.Connector {
  public boolean down;
  public boolean deniesDecryption;

  /** The current version of every key. */
  public String version = "v1";

  public final Set<String> destroyedVersions = new HashSet<>();

  /** Runs during every call. */
  public Runnable onCall = () -> {};

  public static MasterKeySettings key(String id) {
    return new MasterKeySettings(
        MasterKeySettings.KMS,
        "",
        "aws",
        id,
        "",
        "",
        MasterKeySettings.Aws.NONE,
        MasterKeySettings.Gcp.NONE,
        MasterKeySettings.Azure.NONE);
  }

  @Override
  public Kms connect(MasterKeySettings settings) {
    byte[] id = (settings.keyId() + ":").getBytes(StandardCharsets.UTF_8);
    return new Kms() {
      @Override
      public String vendor() {
        return "AWS";
      }

      @Override
      public GeneratedKey generate() {
        call();
        if (destroyedVersions.contains(version)) {
          throw new KmsException(KmsException.Kind.REFUSED, "the key is destroyed");
        }
        byte[] key = new byte[MasterKey.KEY_BYTES];
        Randoms.secure().nextBytes(key);
        return new GeneratedKey(key, new WrappedKey(vendor(), Bytes.concat(id, key), version));
      }

      @Override
      public byte[] unwrap(WrappedKey key) {
        call();
        if (deniesDecryption) {
          throw new KmsException(KmsException.Kind.REFUSED, "access denied");
        }
        if (!Bytes.startsWith(key.ciphertext(), id)
            || key.keyVersion().isEmpty()
            || destroyedVersions.contains(key.keyVersion())) {
          throw new KmsException(KmsException.Kind.REFUSED, "incorrect key " + settings.keyId());
        }
        return Arrays.copyOfRange(key.ciphertext(), id.length, key.ciphertext().length);
      }
    };
  }

  private void call() {
    onCall.run();
    if (down) {
      throw new KmsException(KmsException.Kind.UNAVAILABLE, "the KMS is unavailable");
    }
  }
}
