package io.rutile.base.collect;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

class SortedTreeTest {
  private static final byte[] ALPHABET = {0, 1, 'a', (byte) 0x80, (byte) 0xFF};

  @Seeds(3)
  void agreesWithATreeMap(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    TreeMap<byte[], String> model = new TreeMap<>(Bytes.ORDER);
    SortedTree<String> tree = SortedTree.empty();
    for (int step = 0; step < 1_000; step++) {
      SortedTree<String> previous = tree;
      byte[] key = key(random);
      List<String> added = random.nextInt(3) == 0 ? List.of() : List.of("value " + step);
      if (added.isEmpty()) {
        model.remove(key);
        tree = tree.remove(key);
      } else {
        model.put(key, added.getFirst());
        tree = tree.put(key, added.getFirst());
      }
      List<String> changed = new ArrayList<>();
      tree.forEachNotIn(previous, (_, value) -> changed.add(value));
      assertThat(changed).isEqualTo(added);
      assertLookupsMatch(key(random), tree, model);
    }
  }

  private static void assertLookupsMatch(
      byte[] key, SortedTree<String> tree, TreeMap<byte[], String> model) {
    assertThat(tree.size()).isEqualTo(model.size());
    assertThat(tree.get(key)).isEqualTo(model.get(key));
    assertThat(value(tree.floorEntry(key))).isEqualTo(value(model.floorEntry(key)));
    assertThat(value(tree.lowerEntry(key))).isEqualTo(value(model.lowerEntry(key)));
    assertThat(value(tree.ceilingEntry(key))).isEqualTo(value(model.ceilingEntry(key)));
    assertThat(value(tree.higherEntry(key))).isEqualTo(value(model.higherEntry(key)));
    int rank = tree.rank(key);
    assertThat(rank).isEqualTo(model.headMap(key).size());
    if (rank < tree.size()) {
      assertThat(tree.getByRank(rank).value).isEqualTo(value(model.ceilingEntry(key)));
    }
    List<String> visited = new ArrayList<>();
    tree.forEachFrom(key, value -> visited.add(value) && visited.size() < 5);
    assertThat(visited).isEqualTo(model.tailMap(key).values().stream().limit(5).toList());
  }

  private static byte[] key(SplittableRandom random) {
    byte[] key = new byte[random.nextInt(5)];
    for (int i = 0; i < key.length; i++) {
      key[i] = ALPHABET[random.nextInt(ALPHABET.length)];
    }
    return key;
  }

  private static @Nullable String value(SortedTree.@Nullable Node<String> node) {
    return node == null ? null : node.value;
  }

  private static @Nullable String value(Map.@Nullable Entry<byte[], String> entry) {
    return entry == null ? null : entry.getValue();
  }
}
