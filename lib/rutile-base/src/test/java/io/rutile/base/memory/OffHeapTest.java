package io.rutile.base.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.testing.Seeds;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class OffHeapTest {
  @Seeds(4)
  void comparesAndCopiesAsArraysDo(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    try (OffHeapBuffer one = new OffHeapBuffer();
        OffHeapBuffer other = new OffHeapBuffer()) {
      for (int round = 0; round < 2000; round++) {
        byte[] a = new byte[random.nextInt(round % 10 == 0 ? 300 : 40)];
        random.nextBytes(a);
        byte[] b = Arrays.copyOf(a, random.nextInt(a.length + 9));
        if (b.length > 0 && random.nextBoolean()) {
          b[random.nextInt(b.length)] = (byte) random.nextInt();
        }
        long x = one.set(a);
        long y = other.set(b);
        String context = "seed " + seed + ": " + Bytes.hex(a) + " " + Bytes.hex(b);
        assertThat(Integer.signum(OffHeap.compare(x, a.length, y, b.length)))
            .as(context)
            .isEqualTo(Integer.signum(Bytes.compare(a, b)));
        int common = Math.min(a.length, b.length);
        assertThat(OffHeap.equal(x, y, common))
            .as(context)
            .isEqualTo(Arrays.equals(a, 0, common, b, 0, common));
        OffHeap.copy(x, other.reserve(a.length), a.length);
        assertThat(OffHeap.toArray(other.address(), a.length)).as(context).isEqualTo(a);
      }
    }
  }

  @Test
  void readsNumbersInBothByteOrders() {
    try (OffHeapBuffer buffer = new OffHeapBuffer()) {
      long address = buffer.set(new byte[] {1, 2, 3, 4, 5, 6, 7, 8});
      assertThat(OffHeap.getLong(address)).isEqualTo(0x0807060504030201L);
      assertThat(OffHeap.getBigEndianLong(address)).isEqualTo(0x0102030405060708L);
      assertThat(OffHeap.getInt(address)).isEqualTo(0x04030201);
      assertThat(OffHeap.getShort(address + 1)).isEqualTo((short) 0x0302);
    }
  }
}
