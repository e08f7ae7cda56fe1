package io.rutile.pd.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.metapb.Region;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AffectedRegionsTest {
  private static ByteString bound(String hex) {
    return ByteString.copyFrom(KeyCodec.encodeBound(HexFormat.of().parseHex(hex)));
  }

  @ParameterizedTest
  @CsvSource({
    "748000000000000065, 748000000000000068, affected table ids: 101 to 103",
    "7480000000000000655F72, 7480000000000000675F72, affected table ids: 101 to 103",
    "7480000000000000655F69, 7480000000000000655F72, affected table ids: 101",
    "748000000000000065, '', affected table ids: 101 and above",
    "'', 748000000000000004, affected meta regions: 7; affected table ids: 0 to 3",
    "'', 74, affected meta regions: 7",
    "61, 6D, ''",
    "75, '', ''"
  })
  void namesEveryTableInTheRange(String start, String end, String expected) {
    AffectedRegions affected = new AffectedRegions();

    affected.add(
        Region.newBuilder().setId(7).setStartKey(bound(start)).setEndKey(bound(end)).build());

    assertThat(
            String.join(
                "; ",
                affected.describe().stream().filter(line -> line.startsWith("affected")).toList()))
        .isEqualTo(expected);
  }
}
