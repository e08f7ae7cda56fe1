package io.rutile.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.server.config.Machine;
import org.junit.jupiter.api.Test;

class StoreProcessTest {
  private static final long MIB = 1L << 20;

  @Test
  void serversOfOneMachineShareItsMemory() {
    assertThat(StoreProcess.memoryOptions(new Machine(2, 2048 * MIB, 512 * MIB), 4))
        .containsExactly("-Xmx" + 512 * MIB / 3, "-Dio.netty.maxDirectMemory=" + 64 * MIB);
    assertThat(StoreProcess.memoryOptions(new Machine(8, 16384 * MIB, 512 * MIB), 4))
        .as("no more than the playground was given")
        .containsExactly("-Xmx" + 512 * MIB, "-Dio.netty.maxDirectMemory=" + 512 * MIB);
  }
}
