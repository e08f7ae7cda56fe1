package io.rutile.coprocessor.type;

import java.util.ArrayList;
import java.util.List;

/** JSON_CONTAINS, MEMBER OF and JSON_KEYS. */
public final class JsonSearch {
  private JsonSearch() {}

  /**
   * JSON_CONTAINS. An object must contain each of the candidate's members under the same key. An
   * array must contain each of the candidate's elements, or a non-array candidate in one of its own
   * elements. A scalar must equal the candidate.
   */
  public static boolean contains(Json json, Json candidate) {
    return switch (json.type()) {
      case OBJECT -> candidate.type() == Json.Type.OBJECT && hasMembers(json, candidate);
      case ARRAY ->
          candidate.type() == Json.Type.ARRAY
              ? hasElements(json, candidate)
              : hasElement(json, candidate);
      case LITERAL, INTEGER, UNSIGNED, DOUBLE, STRING, OPAQUE, DATE, DATETIME, TIMESTAMP, TIME ->
          json.compareTo(candidate) == 0;
    };
  }

  private static boolean hasMembers(Json json, Json candidate) {
    for (Json.Members members = candidate.members(); members.next(); ) {
      Json value = json.find(members.key());
      if (value == null || !contains(value, members.value())) {
        return false;
      }
    }
    return true;
  }

  private static boolean hasElements(Json json, Json candidate) {
    for (Json.Members elements = candidate.members(); elements.next(); ) {
      if (!contains(json, elements.value())) {
        return false;
      }
    }
    return true;
  }

  private static boolean hasElement(Json json, Json candidate) {
    for (Json.Members elements = json.members(); elements.next(); ) {
      if (contains(elements.value(), candidate)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the value is an element of the array. A non-array is compared directly. */
  public static boolean isMemberOf(Json value, Json array) {
    if (array.type() != Json.Type.ARRAY) {
      return array.compareTo(value) == 0;
    }
    for (Json.Members elements = array.members(); elements.next(); ) {
      if (elements.value().compareTo(value) == 0) {
        return true;
      }
    }
    return false;
  }

  /** The keys of an OBJECT as an array of strings. */
  public static Json keys(Json object) {
    List<Json> keys = new ArrayList<>();
    for (Json.Members members = object.members(); members.next(); ) {
      keys.add(Json.ofString(object.data(), members.keyStart(), members.keyEnd()));
    }
    return JsonBuilder.array(keys);
  }
}
