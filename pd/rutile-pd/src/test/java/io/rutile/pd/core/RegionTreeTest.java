package io.rutile.pd.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Region;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Against a map ordered by whole keys: those that a node holds in part must not differ. */
class RegionTreeTest {
  private static final byte[] ALPHABET = {0, 1, 'a', (byte) 0x80, (byte) 0xFF};

  /** Keys that end before, at and after the part that a node holds, and often differ late. */
  private static byte[] key(SplittableRandom random) {
    byte[] key = new byte[random.nextInt(20, 30) * random.nextInt(2)];
    int differs = random.nextInt(Math.max(1, key.length));
    for (int i = differs; i < key.length; i++) {
      key[i] = ALPHABET[random.nextInt(ALPHABET.length)];
    }
    return key;
  }

  private static RegionInfo region(long id, byte[] startKey) {
    return RegionInfo.ofMeta(
        Region.newBuilder().setId(id).setStartKey(ByteString.copyFrom(startKey)).build(), null);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void ordersKeysAsWholes(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    TreeMap<byte[], RegionInfo> model = new TreeMap<>(Bytes.ORDER);
    RegionTree tree = RegionTree.EMPTY;
    for (long step = 1; step <= 3_000; step++) {
      byte[] key = key(random);
      if (random.nextInt(3) == 0) {
        model.remove(key);
        tree = tree.remove(key);
      } else {
        RegionInfo region = region(step, key);
        model.put(key, region);
        tree = tree.put(region);
      }
      byte[] probe = key(random);
      String where = "seed " + seed + " step " + step + " key " + Bytes.hex(probe);
      assertThat(tree.size()).as(where).isEqualTo(model.size());
      assertThat(tree.floor(probe)).as(where).isSameAs(value(model.floorEntry(probe)));
      assertThat(tree.lower(probe)).as(where).isSameAs(value(model.lowerEntry(probe)));
      assertThat(tree.rank(probe)).as(where).isEqualTo(model.headMap(probe, false).size());
    }
    assertThat(tree.scan(new byte[0], new byte[0], 0)).containsExactlyElementsOf(model.values());
  }

  private static @Nullable RegionInfo value(Map.@Nullable Entry<byte[], RegionInfo> entry) {
    return entry == null ? null : entry.getValue();
  }
}
