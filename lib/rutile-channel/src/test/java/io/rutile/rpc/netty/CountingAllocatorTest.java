package io.rutile.rpc.netty;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CountingAllocatorTest {
  private long allocatedBytes;
  private final CountingAllocator allocator =
      new CountingAllocator() {
        @Override
        protected void onAllocated(long bytes) {
          allocatedBytes += bytes;
        }

        @Override
        protected void onFreed(long bytes) {
          allocatedBytes -= bytes;
        }
      };

  @Test
  void aBufferCountsUntilItsLastSliceIsReleased() {
    ByteBuf buffer = allocator.buffer(100_000).writeZero(10);
    ByteBuf slice = buffer.readRetainedSlice(5);
    buffer.release();
    assertThat(allocatedBytes).isEqualTo(100_000);
    slice.release();
    assertThat(allocatedBytes).isZero();
  }

  @Test
  void smallBuffersCountWithThePoolsRoundingAndAMinimum() {
    ByteBuf rounded = allocator.ioBuffer(9_000);
    assertThat(rounded.writableBytes()).isEqualTo(9_000);
    assertThat(allocatedBytes).isEqualTo(10_240);
    ByteBuf tiny = allocator.buffer(5, 5);
    assertThat(allocatedBytes).isEqualTo(10_240 + CountingAllocator.MIN_BYTES);
    rounded.release();
    tiny.release();
    assertThat(allocatedBytes).isZero();
  }

  @Test
  void aBufferKeepsItsContentAndItsCountAsItIsResized() {
    byte[] content = new byte[300_000];
    new Random(1).nextBytes(content);
    ByteBuf buffer = allocator.buffer(0);
    for (int offset = 0; offset < content.length; offset += 100) {
      buffer.writeBytes(content, offset, 100);
    }
    assertThat(ByteBufUtil.getBytes(buffer)).isEqualTo(content);
    assertThat(allocatedBytes).isEqualTo(buffer.capacity());

    buffer.skipBytes(250_000).discardReadBytes().capacity(50_000).capacity(50_000);
    assertThat(ByteBufUtil.getBytes(buffer))
        .isEqualTo(Arrays.copyOfRange(content, 250_000, 300_000));
    assertThat(allocatedBytes).isEqualTo(50_000);
    buffer.release();
    assertThat(allocatedBytes).isZero();
  }
}
