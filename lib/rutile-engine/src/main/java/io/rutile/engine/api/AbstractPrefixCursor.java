package io.rutile.engine.api;

import io.rutile.base.bytes.Bytes;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Confines an engine's cursor to a prefix. The underlying cursor may be on the first entry after
 * the prefix, from which {@link #trySteps} continues; callers never see that entry.
 */
public abstract class AbstractPrefixCursor implements PrefixCursor {
  private byte[] target = Bytes.EMPTY;
  private int targetPrefixLength;

  /**
   * The underlying cursor's key. Null if the cursor is exhausted, which happens only at or after
   * the end of the prefix.
   */
  private byte @Nullable [] position;

  /**
   * A key such that no entry lies between it and {@link #position}. Null if the cursor needs a
   * seek.
   */
  private byte @Nullable [] lastPassedKey;

  /** Whether {@link #lastPassedKey} is an entry that was stepped past, not a seek target. */
  private boolean lastPassedIsEntry;

  private boolean valid;

  /**
   * Seeks to the first key at or after the target, and returns it. May return null if that key
   * lacks the prefix.
   */
  protected abstract byte @Nullable [] seekKey(byte[] key, int prefixLength);

  /**
   * Steps from a key that has the prefix, and returns the next key. May return null if the next key
   * lacks the prefix.
   */
  protected abstract byte @Nullable [] nextKey(byte[] current, int prefixLength);

  /**
   * Steps towards another prefix, and returns the next key. May give up and return null for any
   * reason.
   */
  protected abstract byte @Nullable [] tryNextKey();

  protected abstract byte[] currentValue();

  @Override
  public final boolean seek(byte[] key, int prefixLength) {
    invalidate();
    position = seekKey(key, prefixLength);
    return finishSeek(key, prefixLength);
  }

  @Override
  public final int trySteps(byte[] key, int prefixLength, int maxSteps) {
    boolean samePrefix = prefixLength == targetPrefixLength && hasPrefix(key);
    boolean isAhead =
        lastPassedKey != null
            && Bytes.compare(key, lastPassedKey) >= (lastPassedIsEntry ? 1 : 0)
            && (samePrefix || !hasPrefix(key));
    invalidate();
    if (!isAhead) {
      return ~0;
    }
    int steps = 0;
    for (; position != null && Bytes.compare(position, key) < 0; steps++) {
      if (steps == maxSteps) {
        return ~steps;
      }
      position = samePrefix ? nextKey(position, targetPrefixLength) : tryNextKey();
    }
    if (position == null && !samePrefix) {
      return ~steps;
    }
    finishSeek(key, prefixLength);
    return steps;
  }

  @Override
  public final boolean next() {
    byte[] previousKey = key();
    invalidate();
    position = nextKey(previousKey, targetPrefixLength);
    lastPassedKey = previousKey;
    lastPassedIsEntry = true;
    valid = position != null && hasPrefix(position);
    return valid;
  }

  /** Invalidates the cursor. Called on close, and before each move since that may throw. */
  protected final void invalidate() {
    lastPassedKey = null;
    valid = false;
  }

  private boolean finishSeek(byte[] key, int prefixLength) {
    target = key;
    targetPrefixLength = prefixLength;
    lastPassedKey = key;
    lastPassedIsEntry = false;
    valid = position != null && hasPrefix(position);
    return valid;
  }

  private boolean hasPrefix(byte[] key) {
    return key.length >= targetPrefixLength
        && Arrays.equals(key, 0, targetPrefixLength, target, 0, targetPrefixLength);
  }

  @Override
  public final boolean valid() {
    return valid;
  }

  @Override
  public final byte[] key() {
    if (!valid) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "the cursor is not on an entry");
    }
    return Objects.requireNonNull(position);
  }

  @Override
  public final byte[] value() {
    key();
    return currentValue();
  }
}
