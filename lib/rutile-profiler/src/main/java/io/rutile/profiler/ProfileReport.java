package io.rutile.profiler;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import one.convert.Arguments;
import one.convert.JfrToFlame;
import one.convert.JfrToPprof;
import one.jfr.JfrReader;

/**
 * A finished profile in the forms that people and tools read. Immutable; a form is made when it is
 * asked for.
 */
public final class ProfileReport {
  private final ProfileEvent event;
  private final byte[] recording;

  private ProfileReport(ProfileEvent event, byte[] recording) {
    this.event = event;
    this.recording = recording;
  }

  static ProfileReport read(ProfileEvent event, Path recording) throws IOException {
    return new ProfileReport(event, Files.readAllBytes(recording));
  }

  /** What was counted. */
  public ProfileEvent event() {
    return event;
  }

  /** An interactive page that says what it counts. */
  public byte[] flameGraph() {
    return flameGraph(event.title());
  }

  /**
   * A self-contained interactive page (UTF-8 HTML): threads at the top, below each frame those that
   * it called.
   */
  public byte[] flameGraph(String title) {
    byte[] page = flame("--title", SvgFlameGraph.escaped(title), "--inverted");
    return adapted(new String(page, StandardCharsets.UTF_8)).getBytes(StandardCharsets.UTF_8);
  }

  /**
   * On a phone the converter's title lies across its buttons; and where a name does not fit it
   * shows the package, which most frames have in common, and leaves out the method.
   */
  private static String adapted(String page) {
    return page.replaceFirst(
            "</style>",
            """
            	@media (max-width: 60em) {
            		h1 {font-size: 14px; text-align: left; margin: 0 0 4px 0}
            		header {margin: 0 0 6px 0}
            	}
            </style>
            <meta name='viewport' content='width=device-width'>\
            """)
        .replace(
            "const title = f.title.length <= chars ? f.title : f.title.substring(0, chars - 2)",
            """
            const name = f.title.length <= chars ? f.title : f.title.replace(/^(\\w+\\/)+/, '');
            					const title = name.length <= chars ? name : name.substring(0, chars - 2)\
            """);
  }

  /** A picture that says what it counts. */
  public byte[] svg() {
    return svg(event.title());
  }

  /** The same order as a picture (SVG) for reports; a frame tells its share when pointed at. */
  public byte[] svg(String title) {
    return SvgFlameGraph.of(title, new String(collapsed(), StandardCharsets.UTF_8))
        .getBytes(StandardCharsets.UTF_8);
  }

  /** A line for each stack (UTF-8): its frames from the thread on, by semicolons, and its count. */
  public byte[] collapsed() {
    return flame("--output", "collapsed");
  }

  /** A profile message of the pprof format, not compressed. */
  public byte[] pprof() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (JfrReader reader = new JfrReader(ByteBuffer.wrap(recording))) {
      JfrToPprof converter = new JfrToPprof(reader, arguments());
      converter.convert();
      converter.dump(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  private byte[] flame(String... options) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (JfrReader reader = new JfrReader(ByteBuffer.wrap(recording))) {
      JfrToFlame converter = new JfrToFlame(reader, arguments(options));
      converter.convert();
      converter.dump(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  private Arguments arguments(String... more) {
    List<String> all = new ArrayList<>(List.of(more));
    all.add("--threads");
    if (event != ProfileEvent.CPU) {
      all.add(event == ProfileEvent.LOCK ? "--lock" : "--alloc");
      all.add("--total");
    }
    return new Arguments(all.toArray(new String[0]));
  }
}
