package io.rutile.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualClock;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.SwitchMode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdmissionTest {
  private final ManualClock clock = new ManualClock(0);
  private final Admission admission =
      new Admission(
          new MemoryKvEngine(),
          clock,
          new ImportSettings(8, Duration.ofMinutes(10), Duration.ofMinutes(10), 2));

  private static List<SSTMeta> file(String uuid) {
    return List.of(SSTMeta.newBuilder().setUuid(ByteString.copyFromUtf8(uuid)).build());
  }

  @Test
  void importModeExpires() {
    admission.switchMode(SwitchMode.Import);
    clock.advanceNanos(Duration.ofMinutes(9).toNanos());
    assertThat(admission.mode()).isEqualTo(SwitchMode.Import);
    clock.advanceNanos(Duration.ofMinutes(1).toNanos());
    assertThat(admission.mode()).isEqualTo(SwitchMode.Normal);
  }

  @Test
  void ingestsAboveTheL0LimitAreRejectedOutsideImportMode() {
    assertThat(admission.begin(file("a"))).isNull();
    assertThat(admission.begin(file("a"))).isNotNull();
    assertThat(admission.begin(file("b"))).isNull();
    assertThat(admission.begin(file("c")).hasServerIsBusy()).isTrue();
    admission.switchMode(SwitchMode.Import);
    assertThat(admission.begin(file("c"))).isNull();
    admission.end(file("a"));
    assertThat(admission.begin(file("a"))).isNull();
  }

  @Test
  void aSuspensionReportsItsRemainingTime() {
    assertThat(admission.suspend(10)).isFalse();
    clock.advanceNanos(Duration.ofSeconds(4).toNanos());
    assertThat(admission.begin(file("a")).getServerIsBusy().getBackoffMs()).isEqualTo(6001);
    assertThat(admission.suspend(0)).isTrue();
    assertThat(admission.begin(file("a"))).isNull();
    assertThatThrownBy(() -> admission.suspend(6 * 3600 + 1)).hasMessageContaining("six hours");
  }
}
