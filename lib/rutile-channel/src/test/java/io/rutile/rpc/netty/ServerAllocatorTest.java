package io.rutile.rpc.netty;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServerAllocatorTest {
  private final ServerAllocator allocator = new ServerAllocator();

  @Test
  void largeBuffersAreNeitherPooledNorRoundedUp() {
    for (int bytes : new int[] {33_000, 100_000, 660_000}) {
      ByteBuf buffer = allocator.directBuffer(bytes);
      assertThat(buffer.maxFastWritableBytes()).isEqualTo(bytes);
      assertThat(allocator.metric().usedDirectMemory()).isZero();
      buffer.release();
    }
  }

  @Test
  void smallBufferRetainsLittleMemoryAfterBurst() {
    List<ByteBuf> burst = Stream.generate(() -> allocator.directBuffer(8192)).limit(1000).toList();
    burst.stream().skip(1).forEach(ByteBuf::release);
    assertThat(allocator.metric().usedDirectMemory()).isBetween(1L, 1L << 20);
    burst.get(0).release();
  }
}
