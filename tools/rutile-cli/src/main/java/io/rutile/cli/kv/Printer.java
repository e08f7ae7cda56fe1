package io.rutile.cli.kv;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import io.rutile.client.Bytes;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.util.HexFormat;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/**
 * Prints records, one per line: tab-separated fields, or a JSON object. No format lets a control
 * character of a key or value through, so the output is safe for terminals and line-based tools.
 */
final class Printer implements AutoCloseable {
  enum Format {
    ESCAPED,
    HEX,
    JSON,
    TUPLE
  }

  /** The flag that chooses the format. */
  static final class Flags {
    @Option(
        names = {"-o", "--output"},
        paramLabel = "FORMAT",
        description =
            "escaped (default): text with \\xNN for unprintable bytes; hex; tuple: as in (\"order\", 42), or escaped for"
                + " what is not a tuple; or json: an object per line, with key_hex or value_hex for what is not UTF-8")
    private Format format = Format.ESCAPED;

    Printer printer(Streams streams) {
      return new Printer(format, new BufferedWriter(new OutputStreamWriter(streams.out(), UTF_8)));
    }
  }

  /**
   * The characters to escape in JSON output. They include DEL, C1 controls and bidirectional
   * overrides, although JSON allows those unescaped.
   */
  private static final Pattern ESCAPED_IN_JSON = Pattern.compile("[\"\\\\\\p{C}\\p{Zl}\\p{Zp}]");

  private final Format format;
  private final Writer out;
  private boolean atLineStart = true;

  Printer(Format format, Writer out) {
    this.format = format;
    this.out = out;
  }

  boolean isJson() {
    return format == Format.JSON;
  }

  Printer bytes(String name, Bytes bytes) throws IOException {
    return switch (format) {
      case ESCAPED -> text(name, bytes.toString());
      case HEX -> text(name, bytes.toHex());
      case TUPLE ->
          text(
              name, name.equals("key") ? TupleText.formatKey(bytes) : TupleText.formatValue(bytes));
      case JSON ->
          Utf8.isWellFormed(bytes.toByteArray())
              ? text(name, bytes.toUtf8())
              : text(name + "_hex", bytes.toHex());
    };
  }

  /** Prints a text field. The value is escaped only in JSON format. */
  Printer text(String name, String value) throws IOException {
    if (isJson()) {
      out.append(atLineStart ? "{\"" : ",\"").append(name).append("\":\"");
      writeJsonEscaped(value);
      out.append('"');
    } else {
      out.append(atLineStart ? "" : "\t").append(value);
    }
    atLineStart = false;
    return this;
  }

  private void writeJsonEscaped(String value) throws IOException {
    int written = 0;
    for (var special = ESCAPED_IN_JSON.matcher(value); special.find(); written = special.end()) {
      out.write(value, written, special.start() - written);
      for (int i = special.start(); i < special.end(); i++) {
        char c = value.charAt(i);
        out.write(c == '"' || c == '\\' ? "\\" + c : "\\u" + HexFormat.of().toHexDigits(c));
      }
    }
    out.write(value, written, value.length() - written);
  }

  void endLine() throws IOException {
    out.write(isJson() ? "}\n" : "\n");
    atLineStart = true;
  }

  void flush() throws IOException {
    out.flush();
  }

  /** Flushes, and leaves stdout open. */
  @Override
  public void close() throws IOException {
    flush();
  }
}
