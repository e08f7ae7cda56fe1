package io.rutile.rpc.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.accesspb.Policy;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MetadataCopyTest {
  @Test
  void aFlippedBitIsDetectedOrHarmless() throws IOException {
    MetadataCopy copy =
        new MetadataCopy(
            7,
            1,
            new MetadataCopy.Observation(2, 3, 4, 5, 6),
            Policy.newBuilder().setEnabled(true).setVersion(9).build(),
            Map.of(MetadataCopy.CLUSTER_SCOPE, 10L),
            Map.of("/pd/7/config", ByteString.copyFromUtf8("{}")));
    byte[] bytes = copy.toBytes();
    assertThat(MetadataCopy.parse(bytes)).isEqualTo(copy);

    int rejected = 0;
    for (int bit = 0; bit < 8 * bytes.length; bit++) {
      byte[] flipped = bytes.clone();
      flipped[bit / 8] ^= (byte) (1 << (bit % 8));
      try {
        assertThat(MetadataCopy.parse(flipped)).isEqualTo(copy);
      } catch (IOException e) {
        rejected++;
      }
    }
    assertThat(rejected).isGreaterThan(6 * bytes.length);
  }
}
