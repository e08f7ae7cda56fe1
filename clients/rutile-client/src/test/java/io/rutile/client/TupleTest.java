package io.rutile.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.math.BigInteger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tuples and subspaces, with FoundationDB's Java binding as the reference. */
class TupleTest {
  private static final long SEED = Long.getLong("rutile.seed", 1);
  private static final String[] LETTERS = {"\0", "\1", "a", "b", "ë", "\uffff", "😀"};
  private static final byte[] OCTETS = {0, 1, 'a', (byte) 0xfe, (byte) 0xff};
  private static final double[] DOUBLES = {
    0.0, -0.0, 1.5, -1.5, Double.NaN, Double.MIN_VALUE, Double.NEGATIVE_INFINITY, Double.MAX_VALUE
  };

  private final Random random = new Random(SEED);

  private List<Object> elements(int depth) {
    List<Object> elements = new ArrayList<>();
    for (int i = random.nextInt(4); i > 0; i--) {
      elements.add(element(depth));
    }
    return elements;
  }

  private Object element(int depth) {
    return switch (random.nextInt(depth < 2 ? 11 : 10)) {
      case 0 -> null;
      case 1 -> {
        byte[] bytes = new byte[random.nextInt(4)];
        for (int i = 0; i < bytes.length; i++) {
          bytes[i] = OCTETS[random.nextInt(OCTETS.length)];
        }
        yield bytes;
      }
      case 2 ->
          String.join(
              "",
              random.ints(random.nextInt(4), 0, LETTERS.length).mapToObj(i -> LETTERS[i]).toList());
      case 3 -> random.nextLong() >> random.nextInt(Long.SIZE);
      case 4 -> nearPowerOf256(random.nextInt(10));
      case 5 -> nearPowerOf256(random.nextInt(255));
      case 6 -> (float) randomDouble();
      case 7 -> randomDouble();
      case 8 -> random.nextBoolean();
      case 9 -> new UUID(random.nextLong() >> random.nextInt(Long.SIZE), random.nextLong());
      default -> elements(depth + 1);
    };
  }

  private BigInteger nearPowerOf256(int bytes) {
    BigInteger number =
        BigInteger.ONE
            .shiftLeft(8 * bytes - random.nextInt(2))
            .add(BigInteger.valueOf(random.nextInt(3) - 1L));
    return random.nextBoolean() ? number : number.negate();
  }

  private double randomDouble() {
    return random.nextBoolean() ? DOUBLES[random.nextInt(DOUBLES.length)] : random.nextGaussian();
  }

  private static Tuple toTuple(List<?> elements) {
    return Tuple.of(
        elements.stream().map(e -> e instanceof List<?> nested ? toTuple(nested) : e).toArray());
  }

  @Test
  void encodingAndOrderMatchFoundationDb() {
    for (int i = 0; i < 10_000; i++) {
      List<Object> one = elements(0);
      List<Object> other = new ArrayList<>(one.subList(0, random.nextInt(one.size() + 1)));
      other.addAll(elements(0));
      var reference = com.apple.foundationdb.tuple.Tuple.fromList(one);
      // Compare before packing: the binding compares unpacked tuples element by element.
      int order = reference.compareTo(com.apple.foundationdb.tuple.Tuple.fromList(other));
      Tuple tuple = toTuple(one);

      assertThat(tuple.pack()).as("seed %d: %s", SEED, tuple).isEqualTo(Bytes.of(reference.pack()));
      assertThat(Integer.signum(tuple.compareTo(toTuple(other))))
          .as("seed %d: %s and %s", SEED, tuple, toTuple(other))
          .isEqualTo(Integer.signum(order));
      assertThat(Tuple.unpack(tuple.pack()).elements())
          .as("seed %d", SEED)
          .isEqualTo(tuple.elements());
    }
  }

  @Test
  void subspaceKeysAndRangesMatchFoundationDb() {
    var reference =
        new com.apple.foundationdb.subspace.Subspace(
            com.apple.foundationdb.tuple.Tuple.from("order"));
    var ann = com.apple.foundationdb.tuple.Tuple.from("ann");
    Subspace orders = Subspace.of("order");

    assertThat(orders.key("ann", 42)).isEqualTo(Bytes.of(reference.pack(ann.add(42))));
    assertThat(orders.range("ann"))
        .isEqualTo(
            Range.of(Bytes.of(reference.range(ann).begin), Bytes.of(reference.range(ann).end)));
    assertThat(orders.range("ann").contains(orders.key("ann\0", 1))).isFalse();
    assertThat(orders.subspace("ann")).isEqualTo(Subspace.of("order", "ann"));
    assertThat(orders.unpack(orders.key("ann", 42))).isEqualTo(Tuple.of("ann", 42L));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> orders.unpack(Subspace.of("orders").key(1)));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> orders.unpack(Subspace.of("order\0").key(1)));
  }

  @Test
  void elementsAreReadByType() {
    Tuple tuple = Tuple.of("a\"b", 7, new byte[] {0}, null, 1.5f, Tuple.of(true));

    assertThat(tuple.getString(0)).isEqualTo("a\"b");
    assertThat(tuple.getLong(1)).isEqualTo(7);
    assertThat(tuple.get(2, Bytes.class)).isEqualTo(Bytes.fromHex("00"));
    assertThat(tuple).hasToString("(\"a\\\"b\", 7, b\"\\x00\", null, 1.5f, (true))");
    assertThatIllegalStateException()
        .isThrownBy(() -> tuple.getLong(0))
        .withMessageContaining("element 0");
  }

  @Test
  void rejectsUnencodableElements() {
    for (Object element : List.of(Instant.EPOCH, "\ud800", BigInteger.ONE.shiftLeft(2040))) {
      assertThatIllegalArgumentException().isThrownBy(() -> Tuple.of(element));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"0261", "02ff00", "0100ff", "16ff", "1d09", "21", "3000", "0500ff", "ff", "33"})
  void rejectsMalformedBytes(String hex) {
    assertThatIllegalArgumentException().isThrownBy(() -> Tuple.unpack(Bytes.fromHex(hex)));
  }

  @Test
  void deepNestingDoesNotOverflowTheStack() {
    Bytes nested = Bytes.fromHex("05".repeat(1 << 20));

    assertThatIllegalArgumentException().isThrownBy(() -> Tuple.unpack(nested));
  }
}
