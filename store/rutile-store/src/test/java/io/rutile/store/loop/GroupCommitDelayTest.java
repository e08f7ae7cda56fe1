package io.rutile.store.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.store.agent.Mailbox;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupCommitDelayTest {
  private static final long MS = 1_000_000;

  @Test
  void waitsForEveryLoopButNotForLaterCommands() {
    List<Mailbox<String>> loops = List.of(new Mailbox<>(), new Mailbox<>());
    loops.forEach(loop -> loop.offerWithoutWakeup("persisted"));
    GroupCommitDelay delay = GroupCommitDelay.after(0, MS, loops);
    for (Mailbox<String> loop : loops) {
      assertThat(delay.haveLoopsPolled()).isFalse();
      loop.offerWithoutWakeup("later");
      loop.poll();
    }
    assertThat(delay.haveLoopsPolled()).isTrue();
  }

  @Test
  void delayScalesWithDiskLatencyUpToACap() {
    assertThat(GroupCommitDelay.after(10 * MS, 11 * MS, List.of()).deadlineNanos())
        .isEqualTo(13 * MS);
    assertThat(GroupCommitDelay.after(0, 9000 * MS, List.of()).deadlineNanos())
        .isEqualTo(9025 * MS);
  }
}
