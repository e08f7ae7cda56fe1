package io.rutile.coprocessor.type;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.rutile.base.error.CorruptionException;
import io.rutile.coprocessor.eval.EvalException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class VectorsTest {
  private static byte[] vector(float... numbers) {
    ByteBuffer bytes = ByteBuffer.allocate(4 + 4 * numbers.length).order(ByteOrder.LITTLE_ENDIAN);
    bytes.putInt(numbers.length);
    for (float number : numbers) {
      bytes.putFloat(number);
    }
    return bytes.array();
  }

  private static String text(float... numbers) {
    byte[] bytes = vector(numbers);
    return new String(Vectors.text(bytes, 0, bytes.length), StandardCharsets.US_ASCII);
  }

  private static int compare(byte[] a, byte[] b) {
    return Vectors.compare(a, 0, a.length, b, 0, b.length);
  }

  @Test
  void prints() {
    assertEquals("[]", text());
    assertEquals("[1,-2.5,0.1,-0]", text(1, -2.5F, 0.1F, -0.0F));
    assertEquals("[340282350000000000000000000000000000000]", text(Float.MAX_VALUE));
    assertEquals("[0.000000000000000000000000000000000000000000001]", text(Float.MIN_VALUE));
  }

  @Test
  void ordersByTheFirstDifference() {
    assertEquals(0, compare(vector(0, 1), vector(-0.0F, 1)));
    assertEquals(-1, compare(vector(1), vector(1, 0)));
    assertEquals(1, compare(vector(2), vector(1, 5)));
    assertEquals(0, compare(new byte[0], vector()));
  }

  @Test
  void computesDistances() {
    byte[] a = vector(3, 4);
    byte[] b = vector(0, 0);
    assertEquals(7, Vectors.l1Distance(a, 0, 12, b, 0, 12));
    assertEquals(5, Vectors.l2Distance(a, 0, 12, b, 0, 12));
    assertEquals(25, Vectors.innerProduct(a, 0, 12, a, 0, 12));
    assertEquals(0, Vectors.cosineDistance(a, 0, 12, a, 0, 12));
    assertEquals(Double.NaN, Vectors.cosineDistance(a, 0, 12, b, 0, 12));
    assertEquals(5, Vectors.l2Norm(a, 0, 12));
    byte[] longer = vector(1, 2, 3);
    assertThrows(EvalException.class, () -> Vectors.l1Distance(a, 0, 12, longer, 0, 16));
  }

  @Test
  void rejectsMalformedVectors() {
    byte[] infinite = vector(Float.POSITIVE_INFINITY);
    assertThrows(CorruptionException.class, () -> Vectors.dimensions(infinite, 0, 8));
    byte[] vector = vector(1, 2);
    assertThrows(CorruptionException.class, () -> Vectors.dimensions(vector, 0, 8));
    assertThrows(CorruptionException.class, () -> Vectors.dimensions(vector, 0, 11));
    assertThrows(CorruptionException.class, () -> Vectors.dimensions(vector, 0, 2));
  }
}
