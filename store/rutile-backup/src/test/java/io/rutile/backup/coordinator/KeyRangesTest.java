package io.rutile.backup.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.client.internal.route.RegionWalk;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.File;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Checks that no key is skipped or counted twice when the coordinator divides a range. */
class KeyRangesTest {
  private static KeyRange span(String start, String end) {
    return new KeyRange(start.getBytes(UTF_8), end.getBytes(UTF_8));
  }

  private static File file(String start, String end) {
    return File.newBuilder()
        .setStartKey(ByteString.copyFromUtf8(start))
        .setEndKey(ByteString.copyFromUtf8(end))
        .build();
  }

  private static RegionInfo region(String start, String end) {
    Region region =
        Region.newBuilder()
            .setStartKey(ByteString.copyFromUtf8(start))
            .setEndKey(ByteString.copyFromUtf8(end))
            .build();
    return new RegionInfo(region, Peer.getDefaultInstance(), List.of(), List.of(), null);
  }

  @Test
  void coverageAcceptsEachKeyOnlyOnce() {
    Coverage coverage = new Coverage(List.of(span("b", "")));
    assertThat(coverage.cover(span("d", "f"))).isTrue();
    assertThat(coverage.cover(span("c", "e"))).isFalse();
    assertThat(coverage.cover(span("e", ""))).isFalse();
    assertThat(coverage.cover(span("a", "c"))).isFalse();
    assertThat(coverage.missing(10)).hasSize(2);
    assertThat(coverage.cover(span("b", "d"))).isTrue();
    assertThat(coverage.cover(span("f", ""))).isTrue();
    assertThat(coverage.missing(10)).isEmpty();
  }

  @Test
  void fileGroupsPartitionTheBackup() {
    List<File> files = List.of(file("e", "f"), file("b", "c"), file("b", "c"));
    assertThat(FileGroup.partition(span("a", ""), files))
        .map(FileGroup::span)
        .containsExactly(
            span("a", "b"), span("b", "c"), span("c", "e"), span("e", "f"), span("f", ""));
    assertThatThrownBy(
            () -> FileGroup.partition(KeyRange.ALL, List.of(file("a", "c"), file("b", "d"))))
        .hasMessageContaining("corrupt");
  }

  @Test
  void regionWalkRetriesWhenTheRegionMapHasAHole() {
    Iterator<List<RegionInfo>> responses =
        List.of(
                List.of(region("", "c"), region("f", "")),
                List.of(region("c", "f"), region("f", "")))
            .iterator();
    List<KeyRange> visited = new ArrayList<>();
    Optional<String> failure =
        new RegionWalk((_, _, _) -> responses.next(), Clock.system(), Duration.ofMinutes(1))
            .run(
                new byte[] {'a'},
                new byte[] {'x'},
                slice -> {
                  visited.add(new KeyRange(slice.start().toByteArray(), slice.end().toByteArray()));
                  return Optional.empty();
                });
    assertThat(failure).isEmpty();
    assertThat(visited).containsExactly(span("a", "c"), span("c", "f"), span("f", "x"));
  }
}
