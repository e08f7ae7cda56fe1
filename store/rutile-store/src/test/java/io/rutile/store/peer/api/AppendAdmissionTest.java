package io.rutile.store.peer.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualClock;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AppendAdmissionTest {
  private static final long LIMIT = 1000;

  private final ManualClock clock = new ManualClock(0);
  private final AppendAdmission admission = new AppendAdmission(clock);

  private static Message append(int bytes, boolean committed) {
    return Message.newBuilder()
        .addEntries(Entry.newBuilder().setData(ByteString.copyFrom(new byte[bytes])))
        .setCommit(committed ? 1 : 0)
        .build();
  }

  /**
   * Lets 200 regions refill a full queue after each log write, and returns the queue's final size.
   */
  private long saturate(Message message) {
    long queued = LIMIT;
    for (int write = 0; write < 20; write++) {
      queued -= LIMIT / 10;
      for (long region = 1; region <= 200; region++) {
        queued += admission.admit(region, message, queued, LIMIT) ? message.getSerializedSize() : 0;
      }
      assertThat(queued).isBetween(LIMIT / 2, LIMIT);
    }
    return queued;
  }

  @ParameterizedTest
  @CsvSource({"1, true", "1, false", "200, true", "200, false", "5000, true", "5000, false"})
  void busyRegionsLeaveRoomToRetryARejectedAppend(int bytes, boolean othersCatchUp) {
    Message rejected = append(bytes, true);
    assertThat(admission.admit(0, rejected, LIMIT, LIMIT)).isFalse();

    long queued = saturate(append(50, othersCatchUp));

    assertThat(admission.admit(0, rejected, queued, LIMIT)).isTrue();
  }

  @Test
  void uncommittedAppendHasPriorityOverCatchUpAppends() {
    long queued = saturate(append(50, true));

    assertThat(admission.admit(300, append(100, true), queued, LIMIT)).isFalse();
    assertThat(admission.admit(301, append(100, false), queued, LIMIT)).isTrue();
  }

  @Test
  void onlyARegionThatKeepsRetryingKeepsItsPlace() {
    for (int retry = 0; retry < 10; retry++) {
      assertThat(admission.admit(1, append(200, true), LIMIT, LIMIT)).isFalse();
      clock.advanceMillis(2000);
      assertThat(admission.admit(2, append(200, true), 600, LIMIT)).isFalse();
    }

    clock.advanceMillis(4000);

    assertThat(admission.admit(2, append(200, true), 600, LIMIT)).isTrue();
  }
}
