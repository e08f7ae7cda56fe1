package io.rutile.coprocessor.corpus;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.TimeZones;
import io.rutile.proto.tipb.InUnionMetadata;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/**
 * The context of a recorded call: {@code select;tz=+3600;args=const}.
 *
 * @param forms which arguments are constants: {@code column}, {@code const}, {@code column+const}
 */
record CorpusContext(
    long flags,
    long mode,
    String zone,
    long offset,
    int divPrecision,
    byte[] metadata,
    List<String> forms) {
  private static final long DEFAULT_MODE = 1436549152;

  /** The day on which the calls were recorded. */
  private static final Instant RECORDED = Instant.parse("2026-12-20T12:00:00Z");

  static CorpusContext parse(String text) {
    String[] items = text.split(";");
    String name = items[0];
    long mode = 0;
    if (name.endsWith("-strict")) {
      name = name.substring(0, name.length() - "-strict".length());
      mode = DEFAULT_MODE;
    }
    long flags =
        switch (name) {
          case "select" -> 482;
          case "plain" -> 0;
          case "ignore" -> 33;
          case "insert" -> 8;
          case "update" -> 16;
          case "insert-loose" -> 458;
          case "update-loose" -> 466;
          default -> throw new IllegalArgumentException(text);
        };
    String zone = "UTC";
    long offset = 0;
    int divPrecision = 4;
    byte[] metadata = {};
    List<String> forms = List.of("column", "const", "column+const");
    for (int i = 1; i < items.length; i++) {
      String value = items[i].substring(items[i].indexOf('=') + 1);
      switch (items[i].substring(0, items[i].indexOf('='))) {
        case "tz" -> {
          boolean number = value.startsWith("+") || value.startsWith("-");
          zone = number ? "" : value;
          offset = number ? Long.parseLong(value) : 0;
        }
        case "div" -> divPrecision = Integer.parseInt(value);
        case "flags" -> flags = Long.parseLong(value);
        case "mode" -> mode = Long.parseLong(value);
        case "union" ->
            metadata = InUnionMetadata.newBuilder().setInUnion(true).build().toByteArray();
        case "args" -> forms = List.of(value.split(","));
        default -> throw new IllegalArgumentException(text);
      }
    }
    return new CorpusContext(flags, mode, zone, offset, divPrecision, metadata, forms);
  }

  /** Throws for an unknown time zone, as a request would. */
  EvalContext newEvalContext() {
    return new EvalContext(flags, mode, TimeZones.of(zone, offset), divPrecision, 64)
        .withClock(InstantSource.fixed(RECORDED));
  }
}
