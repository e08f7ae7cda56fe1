package io.rutile.engine.crypt;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts and decrypts any range of one file. In CTR mode these are the same operation.
 * Thread-safe.
 */
public final class FileCipher {
  static final int BLOCK_BYTES = 16;

  private static final ThreadLocal<Cipher> CIPHERS = ThreadLocal.withInitial(FileCipher::cipher);

  private final SecretKeySpec key;
  private final long high;
  private final long low;

  /**
   * @param start the initial counter (IV), which must be unique among the files of a key
   */
  FileCipher(SecretKeySpec key, byte[] start) {
    this.key = key;
    ByteBuffer counter = ByteBuffer.wrap(start);
    this.high = counter.getLong();
    this.low = counter.getLong();
  }

  /** Encrypts or decrypts, in place, the bytes that belong at that position of the file. */
  public void apply(long position, byte[] bytes, int from, int length) {
    try {
      Cipher cipher = CIPHERS.get();
      cipher.init(Cipher.ENCRYPT_MODE, key, counter(position / BLOCK_BYTES));
      int skipped = (int) (position % BLOCK_BYTES);
      if (skipped > 0) {
        cipher.update(new byte[skipped]);
      }
      cipher.update(bytes, from, length, bytes, from);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("failed to encrypt or decrypt file data", e);
    }
  }

  private IvParameterSpec counter(long block) {
    long sum = low + block;
    boolean carry = Long.compareUnsigned(sum, low) < 0;
    return new IvParameterSpec(
        ByteBuffer.allocate(BLOCK_BYTES).putLong(carry ? high + 1 : high).putLong(sum).array());
  }

  private static Cipher cipher() {
    try {
      return Cipher.getInstance("AES/CTR/NoPadding");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the JDK does not provide AES in CTR mode", e);
    }
  }
}
