package io.rutile.coprocessor.type;

import io.rutile.coprocessor.eval.EvalException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A compiled JSON path, such as {@code $.a[0]**."k k"[1 to last]}. Immutable.
 *
 * <p>A path is a sequence of steps, called legs. Each leg is applied to all values that the
 * previous leg selected. Duplicates are dropped, so the work per leg is bounded by the document's
 * size.
 */
public final class JsonPath {
  /** One step of a path. */
  sealed interface Leg {}

  /** {@code .key}. */
  record Key(byte[] name) implements Leg {}

  /** {@code .*}. */
  record EachMember() implements Leg {}

  /** {@code [3]} or {@code [last-3]}. */
  record Element(Index index) implements Leg {}

  /** {@code [1 to last]}, inclusive. */
  record Elements(Index from, Index to) implements Leg {}

  /** {@code [*]}. */
  record EachElement() implements Leg {}

  /** {@code **}: the value and all its descendants. */
  record Descendants() implements Leg {}

  /** An array index, counted from the first element or back from the last. */
  record Index(long number, boolean fromLast) {
    /**
     * Resolves the index in an array of {@code count} elements. The result may be out of bounds.
     */
    long resolve(int count) {
      return fromLast ? count - 1 - number : number;
    }

    boolean isFirst() {
      return number == 0 && !fromLast;
    }
  }

  private final List<Leg> legs;

  JsonPath(List<Leg> legs) {
    this.legs = List.copyOf(legs);
  }

  /** Throws {@link EvalException} if the text is not a valid path. */
  public static JsonPath compile(byte[] text) {
    return new JsonPathParser(new String(Json.requireUtf8(text), StandardCharsets.UTF_8)).parse();
  }

  /** Whether the path has {@code *} or {@code **}. */
  public boolean hasAsterisk() {
    return legs.stream()
        .anyMatch(leg ->
            leg instanceof EachMember || leg instanceof EachElement || leg instanceof Descendants);
  }

  /** Whether the path matches at most one value. */
  public boolean isSingle() {
    return !hasAsterisk() && legs.stream().noneMatch(leg -> leg instanceof Elements);
  }

  List<Leg> legs() {
    return legs;
  }

  /**
   * JSON_EXTRACT: returns the value, an array of values if the paths could match more than one, or
   * null if nothing matches.
   */
  public static @Nullable Json extract(Json document, List<JsonPath> paths) {
    List<Json> found = new ArrayList<>();
    boolean single = paths.size() == 1;
    for (JsonPath path : paths) {
      found.addAll(path.select(document));
      Json.reserveObjects(found.size());
      single &= path.isSingle();
    }
    if (found.isEmpty()) {
      return null;
    }
    return single ? found.getFirst() : JsonBuilder.array(found);
  }

  /** All values that the path matches, without duplicates. */
  List<Json> select(Json document) {
    return select(document, legs);
  }

  static List<Json> select(Json document, List<Leg> legs) {
    List<Json> values = List.of(document);
    for (Leg leg : legs) {
      Step step = new Step(document.position(), values.size() > 1);
      for (Json value : values) {
        step.apply(leg, value);
      }
      values = step.found;
    }
    return values;
  }

  /** Collects the values that one leg selects. */
  private static final class Step {
    private final List<Json> found = new ArrayList<>();
    private final int origin;

    /** The offsets of the selected values, for deduplication; null if that is unnecessary. */
    private final @Nullable BitSet positions;

    Step(int origin, boolean deduplicate) {
      this.origin = origin;
      this.positions = deduplicate ? new BitSet() : null;
    }

    /** Returns false if the value was already selected. */
    private boolean add(Json value) {
      if (positions != null) {
        int position = value.position() - origin;
        if (positions.get(position)) {
          return false;
        }
        positions.set(position);
      }
      found.add(value);
      return true;
    }

    void apply(Leg leg, Json value) {
      switch (leg) {
        case Key key -> {
          Json member = value.type() == Json.Type.OBJECT ? value.find(key.name()) : null;
          if (member != null) {
            add(member);
          }
        }
        case EachMember _ -> addChildren(value, Json.Type.OBJECT);
        case EachElement _ -> addChildren(value, Json.Type.ARRAY);
        case Element element -> addElements(value, element.index(), element.index());
        case Elements range -> addElements(value, range.from(), range.to());
        case Descendants _ -> addDescendants(value);
      }
    }

    private void addChildren(Json value, Json.Type type) {
      if (value.type() == type) {
        for (Json.Members members = value.members(); members.next(); ) {
          add(members.value());
        }
      }
    }

    /**
     * A non-array acts as a one-element array, except that {@code last} matches only as the end of
     * a range.
     */
    private void addElements(Json value, Index from, Index to) {
      if (value.type() != Json.Type.ARRAY) {
        if (from.isFirst() && (!to.fromLast() || to.number() == 0)) {
          add(value);
        }
        return;
      }
      int count = value.count();
      long first = from.resolve(count);
      long last = Math.min(to.resolve(count), count - 1L);
      for (long i = first; i >= 0 && i <= last; i++) {
        add(value.valueAt((int) i));
      }
    }

    private void addDescendants(Json value) {
      if (add(value) && (value.type() == Json.Type.ARRAY || value.type() == Json.Type.OBJECT)) {
        for (Json.Members members = value.members(); members.next(); ) {
          addDescendants(members.value());
        }
      }
    }
  }
}
