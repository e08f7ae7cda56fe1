package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.JSON;

import io.rutile.base.bytes.Bytes;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.type.Json;
import io.rutile.coprocessor.type.JsonBuilder;
import io.rutile.coprocessor.type.JsonEdits;
import io.rutile.coprocessor.type.JsonPath;
import io.rutile.coprocessor.type.JsonQuotes;
import io.rutile.coprocessor.type.JsonSearch;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * MySQL's JSON functions. Where TiKV differs from MySQL, they follow TiKV: JSON_ARRAY_APPEND
 * appends an array's elements instead of the array, JSON_SET treats an SQL NULL document as JSON
 * null, and an invalid path is not reported if an earlier path is NULL.
 */
public final class JsonFunctions {
  private JsonFunctions() {}

  public static void define(FunctionTable table) {
    table.define(ScalarFuncSig.JsonTypeSig, strict(BYTES, JSON, JsonFunctions::type));
    table.define(ScalarFuncSig.JsonDepthSig, strict(INT, JSON, JsonFunctions::depth));
    table.define(ScalarFuncSig.JsonQuoteSig, strict(BYTES, BYTES, JsonFunctions::quote));
    table.define(ScalarFuncSig.JsonUnquoteSig, strict(BYTES, BYTES, JsonFunctions::unquote));
    table.define(ScalarFuncSig.JsonMemberOfSig, strict(INT, JSON, JSON, JsonFunctions::memberOf));
    Signature valid = Signature.unchecked(INT, 1, JsonFunctions::valid);
    table.define(ScalarFuncSig.JsonValidJsonSig, valid);
    table.define(ScalarFuncSig.JsonValidStringSig, valid);
    table.define(ScalarFuncSig.JsonValidOthersSig, valid);

    table.define(
        ScalarFuncSig.JsonExtractSig, withPaths(JSON, 2, UNLIMITED, JsonFunctions::extract));
    table.define(ScalarFuncSig.JsonRemoveSig, withPaths(JSON, 2, UNLIMITED, JsonFunctions::remove));
    table.define(ScalarFuncSig.JsonKeysSig, withPaths(JSON, 1, 2, JsonFunctions::keys));
    table.define(ScalarFuncSig.JsonKeys2ArgsSig, withPaths(JSON, 1, 2, JsonFunctions::keys));
    table.define(ScalarFuncSig.JsonLengthSig, withPaths(INT, 1, 2, JsonFunctions::length));
    table.define(
        ScalarFuncSig.JsonContainsSig,
        new Signature(
            INT, List.of(JSON, JSON, BYTES), 1, 2, site -> call(site, 3, JsonFunctions::contains)));

    table.define(ScalarFuncSig.JsonSetSig, withPathValuePairs(write(JsonEdits.Mode.SET)));
    table.define(ScalarFuncSig.JsonInsertSig, withPathValuePairs(write(JsonEdits.Mode.INSERT)));
    table.define(ScalarFuncSig.JsonReplaceSig, withPathValuePairs(write(JsonEdits.Mode.REPLACE)));
    table.define(ScalarFuncSig.JsonArrayAppendSig, withPathValuePairs(JsonFunctions::arrayAppend));

    table.define(ScalarFuncSig.JsonArraySig, ofValues(0, JsonFunctions::array));
    table.define(ScalarFuncSig.JsonMergeSig, ofValues(2, JsonFunctions::merge));
    table.define(ScalarFuncSig.JsonMergePatchSig, ofValues(2, JsonFunctions::mergePatch));
    table.define(
        ScalarFuncSig.JsonObjectSig,
        new Signature(
            JSON,
            List.of(BYTES, JSON),
            2,
            0,
            site -> {
              checkArgumentPairs(site, 0);
              return call(site, UNLIMITED, JsonFunctions::object);
            }));
  }

  private static final int UNLIMITED = Integer.MAX_VALUE;

  /** Appends one row's result, using the call's path cache. */
  @FunctionalInterface
  private interface RowCall {
    void evaluate(PathCache paths, Column[] arguments, int row, Column result);
  }

  /** Caches the last compiled path of each argument of a call, since most paths are constants. */
  private static final class PathCache {
    /** The memory of a compiled path per byte of its text. */
    private static final int COMPILED_BYTES = 32;

    private final byte[][] texts;
    private final int[] maxLengths;
    private final @Nullable JsonPath[] compiled;

    PathCache(int arguments) {
      maxLengths = new int[arguments];
      texts = new byte[arguments][];
      compiled = new JsonPath[arguments];
    }

    /** Returns null for SQL NULL. */
    @Nullable JsonPath get(Column[] arguments, int index, int row) {
      Column column = arguments[index];
      if (column.isNull(row)) {
        return null;
      }
      JsonPath last = compiled[index];
      byte[] text = texts[index];
      if (last != null
          && Arrays.equals(
              column.bytes(), column.startAt(row), column.endAt(row), text, 0, text.length)) {
        return last;
      }
      int growth = column.endAt(row) - column.startAt(row) - maxLengths[index];
      if (growth > 0) {
        QueryMemory.current().fixed().reserve((long) COMPILED_BYTES * growth);
        maxLengths[index] += growth;
      }
      texts[index] = column.bytesAt(row);
      JsonPath path = JsonPath.compile(texts[index]);
      compiled[index] = path;
      return path;
    }

    /** Returns the paths in the arguments starting at {@code first}, or null if any is NULL. */
    @Nullable List<JsonPath> getFrom(int first, Column[] arguments, int row) {
      List<JsonPath> paths = new ArrayList<>(arguments.length - first);
      for (int i = first; i < arguments.length; i++) {
        JsonPath path = get(arguments, i, row);
        if (path == null) {
          return null;
        }
        paths.add(path);
      }
      return paths;
    }
  }

  private static Signature strict(
      EvalType result, EvalType argument, Signature.RowFunction function) {
    return Signature.strict(result, List.of(argument), function);
  }

  private static Signature strict(
      EvalType result, EvalType first, EvalType second, Signature.RowFunction function) {
    return Signature.strict(result, List.of(first, second), function);
  }

  /** The signature {@code (document, path...)}. */
  private static Signature withPaths(EvalType result, int minimum, int maximum, RowCall function) {
    return new Signature(
        result, List.of(JSON, BYTES), 1, minimum, site -> call(site, maximum, function));
  }

  /** The signature {@code (document, path, value, path, value...)}. */
  private static Signature withPathValuePairs(RowCall function) {
    return new Signature(
        JSON,
        List.of(JSON, BYTES, JSON),
        2,
        2,
        site -> {
          checkArgumentPairs(site, 1);
          return call(site, UNLIMITED, function);
        });
  }

  private static Signature ofValues(int minimum, RowCall function) {
    return Signature.variadic(JSON, JSON, minimum, site -> call(site, UNLIMITED, function));
  }

  private static void checkArgumentPairs(CallSite site, int fixed) {
    if (site.arguments().size() % 2 != fixed) {
      throw new PlanException("Incorrect parameter count in the call to native function");
    }
  }

  private static Function call(CallSite site, int maximum, RowCall function) {
    int count = site.arguments().size();
    if (count > maximum) {
      throw new PlanException("Expect at most " + maximum + " arguments, received " + count);
    }
    PathCache paths = new PathCache(count);
    return (context, arguments, rows, result) -> {
      for (int row = 0; row < rows; row++) {
        function.evaluate(paths, arguments, row, result);
      }
    };
  }

  /** Like {@link Column#jsonAt}, but maps SQL NULL to JSON null. */
  private static Json jsonOrNull(Column column, int row) {
    return column.isNull(row) ? Json.NULL : column.jsonAt(row);
  }

  private static void append(Column result, @Nullable Json value) {
    if (value == null) {
      result.appendNull();
    } else {
      result.appendBytes(value.toBytes());
    }
  }

  private static void type(EvalContext context, Column[] arguments, int row, Column result) {
    Json json = arguments[0].jsonAt(row);
    String name =
        switch (json.type()) {
          case OBJECT -> "OBJECT";
          case ARRAY -> "ARRAY";
          case LITERAL -> json.isNull() ? "NULL" : "BOOLEAN";
          case INTEGER -> "INTEGER";
          case UNSIGNED -> "UNSIGNED INTEGER";
          case DOUBLE -> "DOUBLE";
          case STRING -> "STRING";
          case OPAQUE -> opaqueType(json.opaqueType());
          case DATE -> "DATE";
          case DATETIME, TIMESTAMP -> "DATETIME";
          case TIME -> "TIME";
        };
    result.appendBytes(name.getBytes(StandardCharsets.US_ASCII));
  }

  private static String opaqueType(int type) {
    return switch (type) {
      case MysqlType.TINY_BLOB,
          MysqlType.MEDIUM_BLOB,
          MysqlType.LONG_BLOB,
          MysqlType.BLOB,
          MysqlType.STRING,
          MysqlType.VAR_STRING,
          MysqlType.VARCHAR ->
          "BLOB";
      case MysqlType.BIT -> "BIT";
      default -> "OPAQUE";
    };
  }

  private static void depth(EvalContext context, Column[] arguments, int row, Column result) {
    result.appendLong(arguments[0].jsonAt(row).depth());
  }

  private static void quote(EvalContext context, Column[] arguments, int row, Column result) {
    result.appendBytes(JsonQuotes.quote(arguments[0].bytesAt(row)));
  }

  private static void unquote(EvalContext context, Column[] arguments, int row, Column result) {
    result.appendBytes(JsonQuotes.unquote(arguments[0].bytesAt(row)));
  }

  private static void memberOf(EvalContext context, Column[] arguments, int row, Column result) {
    result.appendBoolean(JsonSearch.isMemberOf(arguments[0].jsonAt(row), arguments[1].jsonAt(row)));
  }

  /** A JSON argument is always valid, a string is parsed, and any other type is invalid. */
  private static Function valid(CallSite site) {
    if (site.arguments().size() > 1) {
      throw new PlanException("Expect at most 1 arguments");
    }
    EvalType type = site.arguments().getFirst().evalType();
    return Signature.strict((context, arguments, row, result) ->
        result.appendBoolean(
            type == JSON || type == BYTES && Json.isValid(arguments[0].bytesAt(row))));
  }

  private static void extract(PathCache pathCache, Column[] arguments, int row, Column result) {
    List<JsonPath> paths = arguments[0].isNull(row) ? null : pathCache.getFrom(1, arguments, row);
    append(result, paths == null ? null : JsonPath.extract(arguments[0].jsonAt(row), paths));
  }

  private static void remove(PathCache pathCache, Column[] arguments, int row, Column result) {
    List<JsonPath> paths = arguments[0].isNull(row) ? null : pathCache.getFrom(1, arguments, row);
    if (paths == null) {
      result.appendNull();
      return;
    }
    for (JsonPath path : paths) {
      JsonEdits.checkRemovable(path);
    }
    Json json = arguments[0].jsonAt(row);
    for (JsonPath path : paths) {
      json = JsonEdits.remove(json, path);
    }
    append(result, json);
  }

  private static void keys(PathCache pathCache, Column[] arguments, int row, Column result) {
    List<JsonPath> paths = arguments[0].isNull(row) ? null : pathCache.getFrom(1, arguments, row);
    if (paths == null) {
      result.appendNull();
      return;
    }
    Json json = arguments[0].jsonAt(row);
    if (!paths.isEmpty()) {
      if (paths.getFirst().hasAsterisk()) {
        throw new EvalException(
            EvalException.UNKNOWN, "Invalid path expression: expected no asterisk");
      }
      json = JsonPath.extract(json, paths);
    }
    append(result, json == null || json.type() != Json.Type.OBJECT ? null : JsonSearch.keys(json));
  }

  private static void length(PathCache pathCache, Column[] arguments, int row, Column result) {
    List<JsonPath> paths = arguments[0].isNull(row) ? null : pathCache.getFrom(1, arguments, row);
    Json json = paths == null ? null : valueAtPath(arguments[0].jsonAt(row), paths);
    if (json == null) {
      result.appendNull();
    } else {
      boolean isContainer = json.type() == Json.Type.ARRAY || json.type() == Json.Type.OBJECT;
      result.appendLong(isContainer ? json.count() : 1);
    }
  }

  private static void contains(PathCache pathCache, Column[] arguments, int row, Column result) {
    if (arguments[0].isNull(row) || arguments[1].isNull(row)) {
      result.appendNull();
      return;
    }
    List<JsonPath> paths = pathCache.getFrom(2, arguments, row);
    Json json = paths == null ? null : valueAtPath(arguments[0].jsonAt(row), paths);
    if (json == null) {
      result.appendNull();
    } else {
      result.appendBoolean(JsonSearch.contains(json, arguments[1].jsonAt(row)));
    }
  }

  /**
   * Returns the value at the path, or the document if there is no path. Returns null if the path
   * has a wildcard or matches nothing.
   */
  private static @Nullable Json valueAtPath(Json json, List<JsonPath> paths) {
    if (paths.isEmpty()) {
      return json;
    }
    return paths.getFirst().hasAsterisk() ? null : JsonPath.extract(json, paths);
  }

  private static RowCall write(JsonEdits.Mode mode) {
    return (pathCache, arguments, row, result) -> {
      List<JsonPath> paths = new ArrayList<>(arguments.length / 2);
      for (int i = 1; i < arguments.length; i += 2) {
        JsonPath path = pathCache.get(arguments, i, row);
        if (path == null) {
          result.appendNull();
          return;
        }
        paths.add(path);
      }
      paths.forEach(JsonEdits::checkSingle);
      Json json = jsonOrNull(arguments[0], row);
      for (int i = 0; i < paths.size(); i++) {
        Json value = jsonOrNull(arguments[2 * i + 2], row);
        json = JsonEdits.write(json, paths.get(i), value, mode);
      }
      append(result, json);
    };
  }

  private static void arrayAppend(PathCache pathCache, Column[] arguments, int row, Column result) {
    if (arguments[0].isNull(row)) {
      result.appendNull();
      return;
    }
    Json json = arguments[0].jsonAt(row);
    for (int i = 1; i < arguments.length; i += 2) {
      JsonPath path = pathCache.get(arguments, i, row);
      if (path == null) {
        result.appendNull();
        return;
      }
      Json old = JsonPath.extract(json, List.of(path));
      if (old != null) {
        JsonEdits.checkSingle(path);
        Json value = jsonOrNull(arguments[i + 1], row);
        boolean bothObjects = old.type() == Json.Type.OBJECT && value.type() == Json.Type.OBJECT;
        Json array =
            JsonEdits.merge(List.of(bothObjects ? JsonBuilder.array(List.of(old)) : old, value));
        json = JsonEdits.write(json, path, array, JsonEdits.Mode.SET);
      }
    }
    append(result, json);
  }

  private static List<Json> values(Column[] arguments, int from, int row) {
    List<Json> values = new ArrayList<>(arguments.length - from);
    for (int i = from; i < arguments.length; i++) {
      values.add(jsonOrNull(arguments[i], row));
    }
    return values;
  }

  private static void array(PathCache pathCache, Column[] arguments, int row, Column result) {
    append(result, JsonBuilder.array(values(arguments, 0, row)));
  }

  private static void object(PathCache pathCache, Column[] arguments, int row, Column result) {
    TreeMap<byte[], Json> members = new TreeMap<>(Bytes.ORDER);
    for (int i = 0; i < arguments.length; i += 2) {
      if (arguments[i].isNull(row)) {
        throw new EvalException(
            EvalException.UNKNOWN,
            "Data truncation: JSON documents may not contain NULL member names.");
      }
      members.put(Json.requireUtf8(arguments[i].bytesAt(row)), jsonOrNull(arguments[i + 1], row));
    }
    append(result, JsonBuilder.object(members));
  }

  private static void merge(PathCache pathCache, Column[] arguments, int row, Column result) {
    boolean isNull = arguments[0].isNull(row);
    append(result, isNull ? null : JsonEdits.merge(values(arguments, 0, row)));
  }

  /**
   * JSON_MERGE_PATCH. Merging starts at the last argument that is not an object, since that
   * argument replaces all earlier ones.
   */
  private static void mergePatch(PathCache pathCache, Column[] arguments, int row, Column result) {
    int first = arguments.length - 1;
    while (first > 0
        && !arguments[first].isNull(row)
        && arguments[first].jsonAt(row).type() == Json.Type.OBJECT) {
      first--;
    }
    if (arguments[first].isNull(row)) {
      result.appendNull();
      return;
    }
    Json merged = arguments[first].jsonAt(row);
    for (int i = first + 1; i < arguments.length; i++) {
      merged = JsonEdits.mergePatch(merged, arguments[i].jsonAt(row));
    }
    append(result, merged);
  }
}
