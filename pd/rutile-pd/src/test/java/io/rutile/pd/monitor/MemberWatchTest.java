package io.rutile.pd.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.pdpb.Member;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MemberWatchTest {
  private int status;
  private final MemberWatch watch =
      new MemberWatch(
          new Servers(
              _ ->
                  CompletableFuture.completedFuture(
                      new Fetcher.Reply(status, "why".getBytes(UTF_8))),
              "http",
              "a",
              () ->
                  List.of(
                      Member.newBuilder().setName("b").addClientUrls("http://b:2379").build())));

  private List<Finding> findingsAfter(int replies, int httpStatus) {
    status = httpStatus;
    for (int tick = 1; tick < 2 * replies; tick++) {
      watch.tick();
    }
    return watch.tick();
  }

  @Test
  void aMemberThatRespondsButStaysUnreadyIsReported() {
    assertThat(findingsAfter(MemberWatch.UNREADY_REPLIES, 404)).isEmpty();
    assertThat(findingsAfter(MemberWatch.UNREADY_REPLIES - 1, 500)).isEmpty();
    assertThat(findingsAfter(1, 500))
        .singleElement()
        .asString()
        .contains("b is running but not ready", "why");
    assertThat(findingsAfter(1, 200)).isEmpty();
  }
}
