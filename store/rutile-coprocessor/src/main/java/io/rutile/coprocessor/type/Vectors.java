package io.rutile.coprocessor.type;

import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.coprocessor.eval.EvalException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Operates in place on encoded float vectors: the number of dimensions (4 bytes) and a float for
 * each, all little-endian. An empty byte range is the empty vector. Every method takes a vector's
 * bounds in an array, and throws {@link CorruptionException} if it is malformed.
 *
 * <p>Distances are summed as floats in dimension order, as in TiKV. Another order or precision
 * would change the last digits.
 */
public final class Vectors {
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle FLOAT =
      MethodHandles.byteArrayViewVarHandle(float[].class, ByteOrder.LITTLE_ENDIAN);

  private Vectors() {}

  /** Returns the number of dimensions, after checking that all elements are finite. */
  public static int dimensions(byte[] bytes, int start, int end) {
    if (start == end) {
      return 0;
    }
    if ((end - start) % Float.BYTES != 0
        || (int) INT.get(bytes, start) != (end - start) / Float.BYTES - 1) {
      throw corrupt("its length does not match its dimensions");
    }
    int count = (int) INT.get(bytes, start);
    for (int i = 0; i < count; i++) {
      if (!Float.isFinite(element(bytes, start, i))) {
        throw corrupt("it contains NaN or infinity");
      }
    }
    return count;
  }

  private static float element(byte[] bytes, int start, int dimension) {
    return (float) FLOAT.get(bytes, start + Integer.BYTES + dimension * Float.BYTES);
  }

  private static CorruptionException corrupt(String reason) {
    return new CorruptionException(ErrorCodes.CODEC_IO, "invalid vector: " + reason);
  }

  /** Compares lexicographically. A prefix sorts first. */
  public static int compare(byte[] a, int aStart, int aEnd, byte[] b, int bStart, int bEnd) {
    int aCount = dimensions(a, aStart, aEnd);
    int bCount = dimensions(b, bStart, bEnd);
    for (int i = 0; i < Math.min(aCount, bCount); i++) {
      float x = element(a, aStart, i);
      float y = element(b, bStart, i);
      if (x != y) {
        return x < y ? -1 : 1;
      }
    }
    return Integer.compare(aCount, bCount);
  }

  /** Formats as {@code [1,2.5]}, without exponents. */
  public static byte[] text(byte[] bytes, int start, int end) {
    int count = dimensions(bytes, start, end);
    StringBuilder text = new StringBuilder("[");
    for (int i = 0; i < count; i++) {
      text.append(i == 0 ? "" : ",").append(Reals.toText(element(bytes, start, i)));
    }
    return text.append(']').toString().getBytes(StandardCharsets.US_ASCII);
  }

  /** Returns the common dimension count. Throws {@link EvalException} if the counts differ. */
  private static int commonDimensions(
      byte[] a, int aStart, int aEnd, byte[] b, int bStart, int bEnd) {
    int aCount = dimensions(a, aStart, aEnd);
    int bCount = dimensions(b, bStart, bEnd);
    if (aCount != bCount) {
      throw new EvalException(
          EvalException.UNKNOWN, "vectors have different dimensions: " + aCount + " and " + bCount);
    }
    return aCount;
  }

  /** The Manhattan distance. */
  public static double l1Distance(byte[] a, int aStart, int aEnd, byte[] b, int bStart, int bEnd) {
    int count = commonDimensions(a, aStart, aEnd, b, bStart, bEnd);
    float sum = 0;
    for (int i = 0; i < count; i++) {
      sum += Math.abs(element(a, aStart, i) - element(b, bStart, i));
    }
    return sum;
  }

  /** The Euclidean distance. */
  public static double l2Distance(byte[] a, int aStart, int aEnd, byte[] b, int bStart, int bEnd) {
    int count = commonDimensions(a, aStart, aEnd, b, bStart, bEnd);
    float sum = 0;
    for (int i = 0; i < count; i++) {
      float difference = element(a, aStart, i) - element(b, bStart, i);
      sum += difference * difference;
    }
    return Math.sqrt(sum);
  }

  public static double innerProduct(
      byte[] a, int aStart, int aEnd, byte[] b, int bStart, int bEnd) {
    int count = commonDimensions(a, aStart, aEnd, b, bStart, bEnd);
    float sum = 0;
    for (int i = 0; i < count; i++) {
      sum += element(a, aStart, i) * element(b, bStart, i);
    }
    return sum;
  }

  /** 0 for the same direction, 2 for opposite ones, and NaN if either is a zero vector. */
  public static double cosineDistance(
      byte[] a, int aStart, int aEnd, byte[] b, int bStart, int bEnd) {
    int count = commonDimensions(a, aStart, aEnd, b, bStart, bEnd);
    float product = 0;
    float aNorm = 0;
    float bNorm = 0;
    for (int i = 0; i < count; i++) {
      float x = element(a, aStart, i);
      float y = element(b, bStart, i);
      product += x * y;
      aNorm += x * x;
      bNorm += y * y;
    }
    double similarity = product / Math.sqrt((double) aNorm * bNorm);
    return 1 - Math.clamp(similarity, -1, 1);
  }

  /** The Euclidean norm, in double precision. */
  public static double l2Norm(byte[] bytes, int start, int end) {
    int count = dimensions(bytes, start, end);
    double sum = 0;
    for (int i = 0; i < count; i++) {
      double value = element(bytes, start, i);
      sum += value * value;
    }
    return Math.sqrt(sum);
  }
}
