package io.rutile.engine.locks;

import io.rutile.base.bytes.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where locks may be; it stands in the index under its first key. What changes is guarded by the
 * index, readers look at the rest.
 */
abstract sealed class Place {
  /** Whether another place has taken its keys over. */
  boolean replaced;

  /** Whether {@code key}, which does not lie before the place, lies in it. */
  abstract boolean reaches(byte[] first, byte[] key);

  /** The least key behind it; empty when there is none. */
  abstract byte[] end(byte[] first);

  /** A lock record, and the index's {@linkplain LockIndex#now time} when its write had ended. */
  record Settled(byte[] record, long time) {}

  /** One key, which bears a lock or is about to. */
  static final class OneLock extends Place {
    /** Writes under way that touch the key. */
    private int writers;

    private @Nullable Object lastWriter;
    private boolean put;

    /** What the last write puts, unless that is not to be kept. */
    private byte @Nullable [] pending;

    /** Null from the start of each write to the key, and until one has ended without overlap. */
    private volatile @Nullable Settled settled;

    /** Two writes overlapped, and nobody can say which of them the engine took last. */
    private boolean contested;

    /**
     * A write that puts or deletes the lock begins; true when it did not touch it before.
     *
     * @param record what it puts, if that is to be kept
     */
    boolean beginWrite(Object writer, boolean puts, byte @Nullable [] record) {
      settled = null;
      pending = record;
      put = puts;
      if (lastWriter == writer) {
        return false;
      }
      lastWriter = writer;
      contested |= writers++ > 0;
      return true;
    }

    /** The write has ended; returns whether the lock is gone for certain. */
    boolean endWrite(boolean written, long time) {
      boolean gone = written && !put && !contested;
      if (written && !contested && pending != null) {
        settled = new Settled(pending, time);
      }
      pending = null;
      if (--writers == 0) {
        contested = false;
        lastWriter = null;
      }
      return gone;
    }

    /**
     * The record in a snapshot that was taken after that time, or null if the engine has to say.
     */
    byte @Nullable [] recordAt(long time) {
      Settled known = settled;
      return known != null && known.time <= time ? known.record.clone() : null;
    }

    @Override
    boolean reaches(byte[] first, byte[] key) {
      return Arrays.equals(first, key);
    }

    @Override
    byte[] end(byte[] first) {
      return Bytes.next(first);
    }
  }

  /** Keys among which there may be any number of locks. */
  static final class Stretch extends Place {
    private static final int TOUCHED_MAX = 4096;
    private static final int LOOKS_LEFT_OUT_MAX = 64;

    private final byte[] end;

    /** What was written since somebody began to look into it; null when nobody does. */
    private @Nullable List<byte[]> touched;

    private int leftOutNext;
    private int leftOut;

    /**
     * @param end the least key behind it, empty for no bound
     */
    Stretch(byte[] end) {
      this.end = end;
    }

    void beginLook() {
      touched = new ArrayList<>();
    }

    /** What was written since the look began, or null when that cannot be told. */
    @Nullable List<byte[]> endLook() {
      List<byte[]> keys = touched;
      touched = null;
      return keys;
    }

    void touch(byte[] key) {
      if (touched != null) {
        if (touched.size() < TOUCHED_MAX) {
          touched.add(key);
        } else {
          touched = null;
        }
      }
    }

    /** Any of its keys may have been touched. */
    void touchAll() {
      touched = null;
    }

    /** Whether to look into it this time; the more often that was in vain, the more seldom. */
    boolean isDue() {
      if (leftOut > 0) {
        leftOut--;
        return false;
      }
      return true;
    }

    void leaveOut() {
      leftOutNext = Math.min(2 * leftOutNext + 1, LOOKS_LEFT_OUT_MAX);
      leftOut = leftOutNext;
    }

    @Override
    boolean reaches(byte[] first, byte[] key) {
      return end.length == 0 || Bytes.compare(key, end) < 0;
    }

    @Override
    byte[] end(byte[] first) {
      return end;
    }
  }
}
