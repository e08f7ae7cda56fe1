package io.rutile.coprocessor.type;

import io.rutile.base.bytes.Bytes;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.type.JsonPath.Leg;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Builds modified copies of documents, for JSON_SET, JSON_INSERT, JSON_REPLACE, JSON_REMOVE,
 * JSON_MERGE_PRESERVE and JSON_MERGE_PATCH.
 */
public final class JsonEdits {
  /** Which paths {@link #write} modifies. */
  public enum Mode {
    /** Only paths that do not exist. */
    INSERT,
    /** Only paths that exist. */
    REPLACE,
    SET
  }

  private JsonEdits() {}

  /** Throws {@link EvalException} if the path could match more than one value. */
  public static void checkSingle(JsonPath path) {
    if (!path.isSingle()) {
      throw new EvalException(
          EvalException.UNKNOWN,
          "In this situation, path expressions may not contain the * and ** tokens or an array"
              + " range.");
    }
  }

  /** Like {@link #checkSingle}, but also rejects {@code $}, which {@link #remove} cannot remove. */
  public static void checkRemovable(JsonPath path) {
    if (path.legs().isEmpty()) {
      throw new EvalException(
          EvalException.UNKNOWN, "The path expression '$' is not allowed in this context.");
    }
    checkSingle(path);
  }

  /**
   * Returns the document with the value written at the path, which must be {@linkplain
   * JsonPath#isSingle single-valued}.
   */
  public static Json write(Json document, JsonPath path, Json value, Mode mode) {
    List<Json> found = path.select(document);
    if (!found.isEmpty()) {
      return mode == Mode.INSERT ? document : replace(document, found.getFirst(), value);
    }
    return mode == Mode.REPLACE ? document : insert(document, path.legs(), value);
  }

  /**
   * Adds a value at a path that does not exist: a member to an object, or an element to the end of
   * an array, regardless of its index. A non-array is first wrapped in an array. Does nothing if
   * the parent does not exist.
   */
  private static Json insert(Json document, List<Leg> legs, Json value) {
    List<Json> parents = JsonPath.select(document, legs.subList(0, legs.size() - 1));
    if (parents.isEmpty()) {
      return document;
    }
    Json parent = parents.getFirst();
    if (legs.getLast() instanceof JsonPath.Key key) {
      if (parent.type() != Json.Type.OBJECT) {
        return document;
      }
      TreeMap<byte[], Json> members = members(parent);
      members.put(key.name(), value);
      return replace(document, parent, JsonBuilder.object(members));
    }
    List<Json> elements = elements(parent);
    elements.add(value);
    return replace(document, parent, JsonBuilder.array(elements));
  }

  /**
   * Returns the document without the value at the path, which must pass {@link #checkRemovable}.
   */
  public static Json remove(Json document, JsonPath path) {
    List<Json> found = path.select(document);
    if (found.isEmpty()) {
      return document;
    }
    Json old = found.getFirst();
    List<Leg> legs = path.legs();
    Json parent = JsonPath.select(document, legs.subList(0, legs.size() - 1)).getFirst();
    if (legs.getLast() instanceof JsonPath.Key key) {
      TreeMap<byte[], Json> members = members(parent);
      members.remove(key.name());
      return replace(document, parent, JsonBuilder.object(members));
    }
    if (parent.type() != Json.Type.ARRAY) {
      return document;
    }
    List<Json> elements = elements(parent);
    elements.removeIf(element -> element.position() == old.position());
    return replace(document, parent, JsonBuilder.array(elements));
  }

  /** Rebuilds the document with {@code value} in place of its descendant {@code old}. */
  private static Json replace(Json document, Json old, Json value) {
    if (document.position() == old.position()) {
      return value;
    }
    if (document.type() == Json.Type.OBJECT) {
      TreeMap<byte[], Json> members = members(document);
      members.replaceAll(
          (_, member) -> member.encloses(old) ? replace(member, old, value) : member);
      return JsonBuilder.object(members);
    }
    List<Json> elements = elements(document);
    elements.replaceAll(element -> element.encloses(old) ? replace(element, old, value) : element);
    return JsonBuilder.array(elements);
  }

  /** An array's elements, or a list of just the value if it is not an array. */
  private static List<Json> elements(Json json) {
    List<Json> elements = new ArrayList<>();
    if (json.type() != Json.Type.ARRAY) {
      elements.add(json);
      return elements;
    }
    for (Json.Members members = json.members(); members.next(); ) {
      elements.add(members.value());
    }
    return elements;
  }

  private static TreeMap<byte[], Json> members(Json object) {
    TreeMap<byte[], Json> map = new TreeMap<>(Bytes.ORDER);
    for (Json.Members members = object.members(); members.next(); ) {
      map.put(members.key(), members.value());
    }
    return map;
  }

  /**
   * JSON_MERGE_PRESERVE. Adjacent objects are merged into one, and their common members are merged
   * recursively. If any value is not an object, the result is an array of all values.
   */
  public static Json merge(List<Json> values) {
    List<Json> merged = new ArrayList<>();
    TreeMap<byte[], Json> object = null;
    for (Json value : values) {
      if (value.type() != Json.Type.OBJECT) {
        if (object != null) {
          merged.add(JsonBuilder.object(object));
          object = null;
        }
        merged.addAll(elements(value));
        Json.reserveObjects(merged.size());
      } else if (object == null) {
        object = members(value);
      } else {
        for (Json.Members members = value.members(); members.next(); ) {
          object.merge(members.key(), members.value(), (a, b) -> merge(List.of(a, b)));
        }
      }
    }
    if (object == null) {
      return JsonBuilder.array(merged);
    }
    Json last = JsonBuilder.object(object);
    if (merged.isEmpty() && values.getFirst().type() == Json.Type.OBJECT) {
      return last;
    }
    merged.add(last);
    return JsonBuilder.array(merged);
  }

  /** JSON_MERGE_PATCH of two values, as defined in RFC 7396. */
  public static Json mergePatch(Json target, Json patch) {
    if (patch.type() != Json.Type.OBJECT) {
      return patch;
    }
    TreeMap<byte[], Json> members =
        target.type() == Json.Type.OBJECT ? members(target) : new TreeMap<>(Bytes.ORDER);
    for (Json.Members changes = patch.members(); changes.next(); ) {
      byte[] key = changes.key();
      if (changes.value().isNull()) {
        members.remove(key);
      } else {
        members.put(key, mergePatch(members.getOrDefault(key, Json.NULL), changes.value()));
      }
    }
    return JsonBuilder.object(members);
  }
}
